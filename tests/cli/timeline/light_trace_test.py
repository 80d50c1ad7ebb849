"""--light-trace has the rows of --trace, and changes nothing about a job."""

import csv

from superstep_cli import CliTest, main, read_json

GRID = "--generate grid:rows=100,cols=100,weights=int"


class LightTrace(CliTest):

    def pregel(self, line, *words):
        self.run_well("pregel", *line.split(), *words, "--metrics", "m.json", ranks=2, cwd=self.work)
        return read_json(self.work / "m.json")

    def rows(self, name):
        rows = csv.DictReader((self.work / name).read_text().splitlines())
        return [{key: cell for key, cell in row.items() if not key.endswith("_seconds")} for row in rows]

    def test_rows_are_those_of_the_exact_trace(self):
        for algorithm in "pagerank --iterations 5", "kcore", "wcc":
            job = f"{algorithm} --generate kron:scale=7"
            self.pregel(f"{job} --trace exact.csv")
            self.pregel(f"{job} --light-trace light.csv --then degree")
            for light, exact in zip(self.rows("light.csv"), self.rows("exact.csv"), strict=True):
                self.assertIn(light.pop("delivered"), (exact.pop("delivered"), ""))
                self.assertEqual(light, exact, algorithm)

    def test_method_and_traffic_stay(self):
        job = f"sssp {GRID} --weighted --source 0 --threads 1"
        plain, traced = self.pregel(job), self.pregel(f"{job} --light-trace t.csv")
        for key in "supersteps", "rounds", "bytes_sent":
            self.assertEqual(traced[key], plain[key], key)

    def test_jobs_that_refuse_an_exact_trace(self):
        for job in ("bfs --source 0 --cutoff 5", "sssp --source 0 --mode async", "wcc --repeat 2",
                    "pagerank --iterations 4 --checkpoint-dir ck --log-messages"):
            steps = self.pregel(f"{job} {GRID} --light-trace t.csv")["per_superstep"]
            self.assertTrue(steps, job)
            self.assertEqual([int(row["sent"]) for row in self.rows("t.csv")], [step["sent"] for step in steps], job)


if __name__ == "__main__":
    main()
