"""Command lines of 0.2.0 work; where 0.3.0 gave them another meaning, that stands, with a warning."""

import random
import shlex
import shutil
import struct
import subprocess

from superstep_cli import CliTest, main, read_csv, read_json, read_results


class Meanings(CliTest):
    def start(self, words, **options):
        return self.run_well(*shlex.split(words), cwd=self.work, **options).err

    def values(self, name):
        return [float(value) for value in read_results(self.work / name).values()]

    def test_a_limit_that_sufficed(self):
        for more in "", "--parents":
            job = f"pregel sssp --source 1 --generate kron:scale=12,weights=int {more}"
            self.start(f"{job} --output wanted")
            self.start(f"{job} --max-supersteps 30 --output found --metrics m.json --trace t.csv", ranks=2)
            self.assertEqual(read_results(self.work / "found"), read_results(self.work / "wanted"))
            self.assertEqual(read_json(self.work / "m.json")["supersteps"], len(read_csv(self.work / "t.csv")))
            self.start(f"{job} --max-supersteps 3", code=3)

    def test_bc_after_a_weighted_algorithm(self):
        job = "pregel sssp --source 1 --graph g.txt --undirected --weighted --then 'bc --output bc.txt'"
        for weight, warning, wanted in ((1, "used the edge weights", [0, 2, 1, 0]), (0, "counts hops", [0, 0, 1, 0])):
            (self.work / "g.txt").write_text(f"1 2 {weight}\n2 3 1\n1 3 9\n3 4 1\n")
            self.assertEqual(self.start(job, ranks=2).count(warning), 1)
            self.assertEqual(self.values("bc.txt"), wanted)
            alone = self.start("pregel bc --graph g.txt --undirected --weighted", code=0 if weight else 2)
            self.assertNotIn("warning", alone)

    def test_the_column_of_the_weights(self):
        for names, row, wanted, warns in (("time,lanes", "7,2", 2, True), ("minutes,distance", "7,2", 2, True),
                                          ("minutes,weight", "7,2", 2, False), ("road,distance", "A1,2", 2, False),
                                          ("distance,time", "7,2", 7, False)):
            with self.subTest(names):
                (self.work / "g.csv").write_text(f"source,target,{names}\n1,2,{row}\n")
                job = "pregel sssp --source 1 --graph g.csv --weighted --output r.txt"
                said = self.start(job)
                self.assertEqual("warning" in said, warns, said)
                self.assertEqual(f"not from '{names.split(',')[0]}'" in said, warns)
                self.assertEqual(self.values("r.txt"), [0, wanted])
        self.assertNotIn("warning", self.start(f"{job} --columns 1,2,4"))

    def test_names_of_batches(self):
        for number, (names, warnings) in enumerate(((["_a", "1a", "19"], ["_a is skipped", "1a is taken before 19"]),
                                                    (["_SUCCESS", "09", "10"], []))):
            (self.work / f"in{number}").mkdir()
            for target, name in enumerate(names):
                (self.work / f"in{number}/{name}").write_text(f"+ 0 {target + 5}\n")
            said = self.start(f"pregel wcc --generate chain:n=3 --watch in{number} --batches 2 --checkpoint-dir ck{number} "
                              f"--output r{number}.txt")
            self.assertEqual(said.count("warning"), len(warnings), said)
            self.assertTrue(all(warning in said for warning in warnings), said)
            self.assertEqual(list(read_results(self.work / f"r{number}-000001.txt")), ["0", "1", "2", "6"])

    def dataset(self, name, kind):
        said = subprocess.run(["h5dump", "-d", name, "-b", "LE", "-o", "raw", "m.h5"], cwd=self.work, check=True,
                              capture_output=True, text=True).stdout
        return [number for (number,) in struct.iter_unpack(f"<{kind}", (self.work / "raw").read_bytes())], said

    def test_wide_models_have_weight_and_bias(self):
        if shutil.which("h5dump") is None:
            self.skipTest("h5dump is missing")
        generator, features = random.Random(1), 900_000
        for model, classes, width, ranks in ("logistic", 2, 1, 1), ("softmax", 3, 3, 3):
            (self.work / "d.svm").write_text("".join(
                f"{row % classes} {generator.randrange(1, 300_000)}:1 {features - row % 5}:2\n" for row in range(200)))
            self.start(f"pstrain {model} --data d.svm --precision double --output m.h5", ranks=ranks)
            values = self.dataset("value", "d")[0]
            rows = {key: values[i * width:(i + 1) * width] for i, key in enumerate(self.dataset("key", "Q")[0])}
            self.assertEqual(self.dataset("bias", "d")[0], rows.pop(2**64 - 1))
            weights, said = self.dataset("weight", "d")
            self.assertIn(f"( {features}, {width} )", said)
            self.assertGreater(len(rows), 100)
            self.assertTrue(weights == [value for key in range(features) for value in rows.get(key, [0] * width)])
            self.start("pstrain --predict m.h5 --data d.svm --output p.txt", ranks=2)


if __name__ == "__main__":
    main()
