"""Files beside an output: those of the user stay, our own are replaced, and no output becomes an input."""

import shlex
import shutil

from superstep_cli import ULFM, CliTest, has_ulfm, main, read_csv, read_json


class NeighbouringFiles(CliTest):
    def start(self, words, **options):
        return self.run_well(*shlex.split(words), cwd=self.work, **options).err

    def write(self, name, text):
        (self.work / name).parent.mkdir(exist_ok=True)
        (self.work / name).write_text(text)

    def read(self, name):
        return (self.work / name).read_text()

    def test_a_number_that_no_window_reaches(self):
        self.write("w-000003.csv", "source,target,time\n1,2,0\n2,3,3\n")
        self.write("w-202401.csv", "mine")
        self.start("pregel wcc --graph w-000003.csv --window 2 --output w.csv")
        self.assertEqual([row["component"] for row in read_csv(self.work / "w-000002.csv")], ["1", "2", "2"])
        self.assertEqual(self.read("w-202401.csv"), "mine")

    def test_graphgen_replaces_its_own_files(self):
        self.start("graphgen chain:n=5 --output x.e")
        for removed in ["x.e"], ["x.e", "x.properties"]:
            for name in removed:
                (self.work / name).unlink()
            self.start("graphgen chain:n=3 --output x.e", ranks=len(removed))
            self.assertEqual(self.read("x.v"), "0\n1\n2\n")
        (self.work / "x.e").unlink()
        self.write("x.v", "module x;\n")
        self.assertIn("would replace x.v", self.start("graphgen chain:n=3 --output x.e", code=2))
        self.assertEqual(self.read("x.v"), "module x;\n")
        self.assertEqual(sorted(path.name for path in self.work.iterdir()), ["x.properties", "x.v"])

    def test_a_recovery_reads_the_same_parts(self):
        if not has_ulfm():
            self.skipTest("this MPI does not survive a death")
        rows = "".join(f"{i},{i + 1},{i}\n" for i in range(6))
        training = "pstrain ridge --data parts --label time --strategy allreduce --workers 2 --gradients 8"
        for job, fault, result in (
                ("pregel wcc --graph parts/*.csv --window 2 --output parts/r.csv", "superstep=3", "parts/r-000003.csv"),
                ("pregel pagerank --graph parts --checkpoint-dir parts/ck --checkpoint-every 1 --output r.csv", "superstep=3", "r.csv"),
                (f"{training} --checkpoint-dir parts/ck --checkpoint-every 2 --metrics m.json", "step=5", "m.json")):
            with self.subTest(job):
                found = []
                for more, launch in ("", {}), (f" --inject rank=0,{fault}", {"ranks": 3, "before": ULFM}):
                    shutil.rmtree(self.work / "parts", ignore_errors=True)
                    self.write("parts/a.csv", "source,target,time\n" + rows)
                    said = self.start(job + more, **launch)
                    self.assertRegex(said, "warning: .* would become a part")
                    found.append(read_json(self.work / result)["parameters_crc32"] if result == "m.json" else self.read(result))
                    (self.work / result).unlink()
                self.assertIn("died", said)
                self.assertEqual(*found)


if __name__ == "__main__":
    main()
