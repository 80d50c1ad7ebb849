"""No job exceeds its memory limit: it gives its result, or exit code 2 with a limit that then works."""

import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from superstep_cli import CliTest, has_sanitizer, main, read_csv, read_json, run

MIB = 2**20
# The peak of a program that may write no metrics. It is started by a small process, as its peak begins at its parent's.
METER = [sys.executable, "-S", "-c", """import resource, subprocess, sys
code = subprocess.run(sys.argv[1:]).returncode
print("peak", resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * 1024)
sys.exit(code)"""]


class KeptLimit(CliTest):

    def setUp(self):
        super().setUp()
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")

    def attempt(self, job, mebibytes):
        """The bytes of the result, or the limit that the refusal names; and the peak."""
        result = self.work / "r.csv"
        result.unlink(missing_ok=True)
        shutil.rmtree(self.work / "ck", ignore_errors=True)
        finished = run(*job.split(), "--output", result, "--memory-limit", f"{mebibytes}M" if mebibytes else "off", before=METER,
                       cwd=self.work, timeout=120)
        peak = int(re.search(r"^peak (\d+)$", finished.out, re.MULTILINE)[1])
        self.assertIn(finished.code, (0, 2), str(finished))
        self.assertNotIn("warning", finished.err)
        if mebibytes:
            self.assertLessEqual(peak, mebibytes * MIB, str(finished))
        if finished.code == 0:
            return result.read_bytes(), peak
        self.assertFalse(result.exists())
        return int(re.search(r"--memory-limit (\d+)M", finished.err)[1]), peak

    def expect_estimate_and_limit(self, job):
        wanted, peak = self.attempt(job, None)
        estimate = self.run_well(*job.split(), "--output", "r.csv", "--dry-run", cwd=self.work, timeout=120).out
        self.assertLessEqual(peak, int(re.search(r"at most (\d+) MB", estimate)[1]) * 1e6, estimate)
        found, _ = self.attempt(job, peak // MIB * 2 // 3)
        if isinstance(found, int):
            found, _ = self.attempt(job, found)
        self.assertEqual(found, wanted)

    def test_a_hub(self):
        with (self.work / "hub.txt").open("w", encoding="ascii") as lines:
            lines.writelines(f"0 {v}\n{v} {v * 7919 % 400_000}\n" for v in range(1, 400_000))
        (self.work / "sources.txt").write_text("".join(f"{v}\n" for v in range(100)), encoding="ascii")
        for job in "louvain", "cdlp --iterations 3", "closeness --sources sources.txt", "similarity --best 5":
            with self.subTest(job):
                self.expect_estimate_and_limit(f"pregel {job} --graph hub.txt --threads 2")

    def test_wide_results(self):
        (self.work / "sources.txt").write_text("".join(f"{v}\n" for v in range(200)), encoding="ascii")
        for job in ("pregel similarity --best 50", "graphlearn embed --walks 1 --walk-length 3",
                    "pregel bfs --sources sources.txt --sources-as columns"):
            with self.subTest(job):
                self.expect_estimate_and_limit(f"{job} --generate er:n=40000,edges=200000 --threads 2")

    def test_many_edges_for_each_vertex(self):
        for job, vertices, edges in ("pagerank --iterations 2", 700_000, 25_000_000), ("bc --samples 2", 100_000, 8_000_000):
            with self.subTest(job):
                self.expect_estimate_and_limit(f"pregel {job} --generate er:n={vertices},edges={edges} --directed --threads 2")

    def test_features_and_classes(self):
        rows = (f"{v},class{v % 20},{v % 7 + 1},{v % 11 + 1}\n" for v in range(100_000))
        (self.work / "vertices.csv").write_text("id,label,x,y\n" + "".join(rows), encoding="ascii")
        (self.work / "edges.txt").write_text("".join(f"{v} {(v * 7919 + 1) % 100_000}\n" for v in range(100_000)), encoding="ascii")
        estimate = self.run_well("graphlearn", "classify", "--graph", "edges.txt", "--vertices", "vertices.csv", "--threads", 2,
                                 "--output", "r.csv", "--dry-run", cwd=self.work).out
        self.run_well("graphlearn", "classify", "--graph", "edges.txt", "--vertices", "vertices.csv", "--threads", 2, "--epochs", 2,
                      "--output", "r.csv", "--metrics", "m.json", cwd=self.work)
        self.assertLessEqual(read_json(self.work / "m.json")["peak_rss_bytes"], int(re.search(r"at most (\d+) MB", estimate)[1]) * 1e6)

    def test_columns_for_many_sources_are_refused_before_loading(self):
        (self.work / "sources.txt").write_text("".join(f"{v}\n" for v in range(100_000)), encoding="ascii")
        job = "bfs --generate chain:n=200000 --sources sources.txt --sources-as columns --memory-limit 8G"
        refused = self.run_well("pregel", *job.split(), code=2, cwd=self.work)
        self.assertEqual(refused.out, "")
        self.assertGreater(int(re.search(r"--memory-limit (\d+)G would do", refused.err)[1]) * 2**30, 160e9)

    def test_supersteps_take_no_memory(self):
        job = "pregel sssp --variant textbook --source 0 --generate chain:n=100000 --directed --threads 1 --metrics m.json --light-trace t.csv"
        self.assertIsInstance(self.attempt(job, 130)[0], bytes)
        metrics, trace = read_json(self.work / "m.json"), read_csv(self.work / "t.csv")
        self.assertEqual(len(trace), metrics["supersteps"])
        self.assertLess(len(metrics["per_superstep"]), 12_002)
        for key in "active", "sent", "wakeups":
            self.assertEqual(sum(int(row[key]) for row in trace), sum(row[key] for row in metrics["per_superstep"]), key)

    def test_modes_that_keep_everything_in_memory(self):
        (self.work / "changes.txt").write_text("+ 1 2\n", encoding="ascii")
        for options in "--mode async", "--delta changes.txt", "--partition ldg", "--variant textbook --log-messages --checkpoint-dir ck":
            with self.subTest(options):
                job = f"pregel wcc --generate er:n=300000,edges=3000000 --threads 1 {options}"
                wanted, peak = self.attempt(job, None)
                found, _ = self.attempt(job, peak // MIB * 3 // 4)
                if isinstance(found, int):
                    found, _ = self.attempt(job, found)
                self.assertEqual(found, wanted)


if __name__ == "__main__":
    main()
