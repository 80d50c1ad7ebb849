"""Files with Superstep's kinds of names, planted in every folder that a job writes to, survive its kill and its resumption.

SUPERSTEP_SEEDS=N repeats each job with N seeds.
"""

import os
import random
import shlex
import shutil

from superstep_cli import ULFM, CliTest, has_ulfm, main, run

GRAPH = "--generate er:n=200,degree=4"
SAVES = "--checkpoint-dir ck --checkpoint-every 2"


def foreign_names(generator):
    def number():
        return generator.choice([generator.randrange(14), 202401011200])

    def file():
        return generator.choice([f"part-{generator.randrange(3, 9):05}.h5", "part-00000.h5.bak", "part-00007.gz", "sent-99",
                                 f"part-00000.h5.tmp-{generator.randrange(10**18):018}", "checkpoint.h5.tmp-77", "vertices-99"])

    folders = [f"{prefix}-{number():012}" for prefix in ("graph", "superstep", "superstep", "step", "step", "prepared")]
    folders += [f"log-{generator.getrandbits(64):016x}-0", f"r.csv.tmp-{generator.randrange(10**5)}"]
    return ["completed", "probe.tmp-1", file(), file(), file(), *(f"{folder}/{file()}" for folder in folders)]


class ForeignFiles(CliTest):
    def plant(self, folders):
        for folder in folders:
            for name in foreign_names(self.generator):
                path = folder / name
                if not path.exists():
                    path.parent.mkdir(parents=True, exist_ok=True)
                    self.planted[path] = self.generator.randbytes(40)
                    path.write_bytes(self.planted[path])

    def check_planted(self):
        self.assertEqual([path for path, data in self.planted.items() if not path.exists() or path.read_bytes() != data], [])

    def drill(self, command, kill="superstep=5", result="r.txt", prepare=lambda work: None):
        for seed in range(int(os.environ.get("SUPERSTEP_SEEDS", "1"))):
            self.generator, self.planted = random.Random(f"{seed} {command}"), {}
            plain, work = self.work / f"plain-{seed}", self.work / f"planted-{seed}"
            for directory in plain, work:
                directory.mkdir()
                prepare(directory)
            words = shlex.split(f"{command} {SAVES}")
            self.run_well(*words, cwd=plain, ranks=2)
            self.plant([work, work / "ck", work / "ck/then-1", work / "logs", work / "saved"])
            killed = run(*words, "--inject", f"rank={seed % 3},{kill}", cwd=work, ranks=3)
            self.assertNotIn(killed.code, (0, 1, 2), str(killed))
            self.check_planted()
            ours = sorted({path.parent for path in work.rglob("*") if path.is_file() and path not in self.planted})
            self.plant(folder for folder in ours if folder.name != "in")
            resumed = self.run_well(*words, "--resume", cwd=work, ranks=2, before=ULFM if has_ulfm() else ())
            self.assertIn("resumed from", resumed.err + resumed.out)
            self.assertNotIn("cannot", resumed.err)
            self.check_planted()
            self.assertEqual(self.result_of(work / result), self.result_of(plain / result))
            self.assertLessEqual(len(list(work.glob("ck/s*/part-00000.h5"))), 2, "our own old checkpoints are removed")
            self.assertEqual(list(work.glob("logs/*/start-0")), [])

    def result_of(self, path):
        if path.suffix == ".h5":
            self.run_well("pstrain", "--predict", path, "--data", "synthetic:ridge,rows=60,features=3", "--output", f"{path}.txt")
            path = path.with_suffix(".h5.txt")
        return path.read_bytes()

    def test_pregel(self):
        self.drill(f"pregel pagerank {GRAPH} --iterations 12 --log-messages --log-dir logs --save-graph saved --output r.csv/",
                   result="r.csv/part-00001.csv")

    def test_several_algorithms(self):
        self.drill(f"pregel degree {GRAPH} --then 'pagerank --iterations 12 --output r.txt'")

    def test_a_stream(self):
        def batches(work):
            (work / "in").mkdir()
            for number in range(1, 7):
                (work / f"in/{number}").write_text(f"+ {number} {number + 300}\n")

        self.drill(f"pregel wcc {GRAPH} --watch in --batches 6 --output r.txt", result="r-000006.txt", prepare=batches)

    def test_graphlearn(self):
        self.drill("graphlearn embed --generate er:n=8200,degree=3 --dimensions 4 --walks 4 --walk-length 40 --context 2 "
                   "--output r.txt", kill="superstep=2")

    def test_pstrain(self):
        self.drill("pstrain ridge --data synthetic:ridge,rows=60,features=3 --workers 2 --strategy allreduce --gradients 12 "
                   "--output m.h5", kill="step=5", result="m.h5")

    def test_programs_without_checkpoints(self):
        self.generator, self.planted = random.Random(1), {}
        self.plant([self.work, self.work / "saved"])
        for command in 2 * ["graphgen chain:n=9 --output r.csv", "ringbench --max 8 --seconds 0.01 --json r.json",
                            f"pregel wcc {GRAPH} --save-graph saved --metrics m.json", "superstep-report m.json"]:
            self.run_well(*command.split(), cwd=self.work)
        self.check_planted()

    def test_a_name_that_is_taken_and_a_copy_of_ours(self):
        job = f"pregel pagerank {GRAPH} --iterations 9 {SAVES}".split()
        self.run_well(*job, "--max-supersteps", 3, cwd=self.work, code=3)
        shutil.copytree(self.work / "ck/superstep-000000000002", self.work / "ck/superstep-202401011200")
        taken = self.work / "ck/superstep-000000000004/part-00000.h5"
        taken.parent.mkdir()
        taken.write_text("mine")
        self.planted = {path: path.read_bytes() for path in (taken, *self.work.glob("ck/superstep-2*/*"))}
        self.assertIn("nothing shows that Superstep wrote it", self.run_well(*job, "--resume", cwd=self.work).err)
        self.check_planted()

    def test_checkpoints_without_markers_are_known_by_their_index(self):
        job = f"pregel pagerank {GRAPH} --iterations 9 {SAVES}".split()
        self.run_well(*job, "--max-supersteps", 5, cwd=self.work, code=3, ranks=2)
        for marker in list(self.work.glob("ck/*/.superstep.*")):
            marker.unlink()
        (self.work / "ck/superstep-000000000002/part-00002.h5").write_text("mine")
        self.run_well(*job, "--resume", cwd=self.work)
        self.assertEqual(os.listdir(self.work / "ck/superstep-000000000002"), ["part-00002.h5"])
        self.assertFalse((self.work / "ck/superstep-000000000004").exists())


if __name__ == "__main__":
    main()
