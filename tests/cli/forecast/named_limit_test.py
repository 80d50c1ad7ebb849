"""Jobs on a table of names keep a memory limit that the number of its rows gives no reason to expect."""

import hashlib
import pathlib
import re
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bad_input"))

from refusals import RefusalTest
from superstep_cli import has_sanitizer, main, read_json, run

ROWS, VERTICES = 600_000, 900_000
LIMIT_MEBIBYTES = 300 if has_sanitizer() else 120


def name_of(vertex):
    return f"https://example.org/{vertex % 977}/{hashlib.sha512(str(vertex).encode()).hexdigest()}"


class NamedLimit(RefusalTest):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        folder = tempfile.TemporaryDirectory(dir="/var/tmp")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.table = cls.folder / "links.csv"
        ends = [(row * 7919 % VERTICES, row * row % VERTICES) for row in range(ROWS)]
        cls.vertices = len({vertex for edge in ends for vertex in edge})
        with cls.table.open("w", encoding="ascii") as rows:
            rows.write("source,target\n")
            rows.writelines(f"{name_of(u)},{name_of(v)}\n" for u, v in ends)
        cls.unlimited = {}

    def job(self, algorithm, *options, ranks=1, graph=None, **more):
        """What was printed, the checksum of the result, and the metrics."""
        finished = self.run_well("pregel", *algorithm.split(), "--graph", graph or self.table, "--output", "r.csv",
                                 "--metrics", "m.json", *options, ranks=ranks, cwd=self.work, timeout=120, **more)
        return finished, hashlib.sha1((self.work / "r.csv").read_bytes()).digest(), read_json(self.work / "m.json")

    def wanted(self, algorithm):
        if algorithm not in self.unlimited:
            self.unlimited[algorithm] = self.job(algorithm, "--threads", 1)[1:]
            self.assertEqual(self.unlimited[algorithm][1]["temporary_bytes_written"], 0)
        return self.unlimited[algorithm]

    def expect_on_disk(self, algorithm, *options, ranks=1, **more):
        wanted, unlimited = self.wanted(algorithm)
        finished, found, metrics = self.job(algorithm, *options, ranks=ranks, **more)
        self.assertEqual(found, wanted)
        self.assertIn("edges are on disk, in ", finished.out)
        self.assertGreater(metrics["temporary_bytes_written"], 100e6)
        if not has_sanitizer():
            self.assertLess(metrics["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20)
            self.assertGreater(unlimited["peak_rss_bytes"], 1.5 * LIMIT_MEBIBYTES * 2**20)
        return finished

    def test_on_many_threads(self):
        self.expect_on_disk("wcc", "--threads", 32, "--memory-limit", f"{LIMIT_MEBIBYTES}M")

    def test_on_two_ranks_in_a_chosen_folder(self):
        finished = self.expect_on_disk("wcc", "--memory-limit", f"{2 * LIMIT_MEBIBYTES}M", "--temp-dir", self.folder, ranks=2,
                                       environment={"TMPDIR": "/dev/shm"})
        self.assertIn(f"on disk, in {self.folder}:", finished.out)
        self.assertEqual(list(self.folder.iterdir()), [self.table])

    def test_the_allocation_of_slurm_is_the_default(self):
        self.expect_on_disk("wcc", environment={"SLURM_MEM_PER_NODE": str(LIMIT_MEBIBYTES)})

    def test_a_graph_in_hdf5(self):
        self.run_well("graphgen", "--convert", self.table, "g.h5", cwd=self.work, timeout=120)
        self.expect_on_disk("wcc", "--memory-limit", f"{LIMIT_MEBIBYTES}M", graph="g.h5")

    def test_a_prepared_graph(self):
        self.job("wcc", "--save-graph", "prepared")
        self.expect_on_disk("wcc", "--memory-limit", f"{LIMIT_MEBIBYTES}M", graph="prepared")

    def expect_the_same_file(self, output):
        results = set()
        for limit, ranks in ("off", 1), (f"{LIMIT_MEBIBYTES}M", 1), (f"{2 * LIMIT_MEBIBYTES}M", 2):
            self.run_well("pregel", "wcc", "--graph", self.table, "--memory-limit", limit, "--output", output, "--metrics", "m.json",
                          ranks=ranks, cwd=self.work, timeout=120)
            results.add(hashlib.sha1((self.work / output).read_bytes()).digest())
            metrics = read_json(self.work / "m.json")
            if limit != "off" and not has_sanitizer():
                self.assertLess(metrics["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20, ranks)
        self.assertEqual(len(results), 1)

    def test_a_result_in_hdf5(self):
        self.expect_the_same_file("r.h5")

    def test_a_result_with_its_graph(self):
        self.expect_the_same_file("r.graphml")

    def test_long_names(self):
        """Few enough to fit a table of keys, if only its slots counted."""
        with (self.work / "long.csv").open("w", encoding="ascii") as rows:
            rows.write("source,target\n")
            rows.writelines(f"{name_of(row * 7919 % 60_000) * 25},{name_of(row * row % 60_000) * 25}\n" for row in range(40_000))
        for output in "r.csv", "r.h5", "r.graphml":
            results = set()
            for limit in "off", f"{LIMIT_MEBIBYTES}M":
                finished = self.run_well("pregel", "wcc", "--graph", "long.csv", "--memory-limit", limit, "--output", output,
                                         "--metrics", "m.json", cwd=self.work, timeout=120)
                results.add(hashlib.sha1((self.work / output).read_bytes()).digest())
                (self.work / output).unlink()
            self.assertEqual(len(results), 1, output)
            metrics = read_json(self.work / "m.json")
            if not has_sanitizer():
                self.assertLess(metrics["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20, f"{output}: {finished.err}")

    def test_no_limit_falls_between_two_sizes_of_a_table_of_names(self):
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        with (self.work / "hashes.csv").open("w", encoding="ascii") as rows:
            rows.write("source,target\n")
            rows.writelines(f"{2 * row:032x},{2 * row + 1:032x}\n" for row in range(1_600_000))
        for mebibytes in range(240, 301, 15):
            self.run_well("pregel", "degree", "--graph", "hashes.csv", "--threads", "1", "--memory-limit", f"{mebibytes}M",
                          "--metrics", "m.json", cwd=self.work, timeout=120)
            self.assertEqual(read_json(self.work / "m.json")["vertices"], 3_200_000)

    def test_carried_columns(self):
        with (self.work / "vertices.csv").open("w", encoding="ascii") as rows:
            rows.write("id,text,number\n")
            rows.writelines(f"{v},{name_of(v) * 3},{'NA' if v % 9 == 0 else v}\n" for v in reversed(range(300_000)))
        (self.work / "edges.csv").write_text("source,target\n1,2\n3,2\n", encoding="ascii")
        job = ["wcc", "--graph", "edges.csv", "--vertices", "vertices.csv", "--vertex-columns", "id,text,number", "--threads", 3,
               "--output", "r.csv", "--metrics", "m.json"]
        estimate = float(re.search(r"at most (\d+) MB", self.run_well("pregel", *job, "--dry-run", cwd=self.work).out)[1]) * 1e6
        runs = []
        for limit in "off", f"{LIMIT_MEBIBYTES}M":
            self.run_well("pregel", *job, "--memory-limit", limit, cwd=self.work, timeout=120)
            runs.append((hashlib.sha1((self.work / "r.csv").read_bytes()).digest(), read_json(self.work / "m.json")))
        (wanted, unlimited), (found, limited) = runs
        self.assertEqual(found, wanted)
        if not has_sanitizer():
            self.assertTrue(0.5 <= unlimited["peak_rss_bytes"] / estimate <= 1)
            self.assertLess(limited["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20)

    def test_a_kill(self):
        job = "pagerank --iterations 6"
        limited = ["--memory-limit", f"{2 * LIMIT_MEBIBYTES}M", "--checkpoint-dir", "ck", "--checkpoint-every", 2]
        died = run("pregel", *job.split(), "--graph", self.table, *limited, "--on-failure", "abort", "--inject", "rank=1,superstep=5",
                   ranks=2, cwd=self.work, timeout=120)
        self.assertNotEqual(died.code, 0, str(died))
        self.expect_on_disk(job, *limited, "--resume", ranks=2)

    def test_a_limit_that_is_too_small_names_one_that_works(self):
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        for limit in "10M", "45M":
            refused = self.run_well("pregel", "wcc", "--graph", self.table, "--output", "r.csv", "--memory-limit", limit, "--threads", 1,
                                    cwd=self.work, code=2, timeout=120)
            self.assertEqual(list(self.work.iterdir()), [])
            enough = int(re.search(r"needs more memory than its limit of \d+ MB; --memory-limit (\d+)M would do\n", refused.err)[1])
        _, found, metrics = self.job("wcc", "--memory-limit", f"{enough}M", "--threads", 1)
        self.assertEqual(found, self.wanted("wcc")[0])
        self.assertLess(metrics["peak_rss_bytes"], enough * 2**20)

    def test_an_allocation_that_is_too_small_ends_the_job(self):
        finished = self.run_well("pregel", "wcc", "--graph", self.table, "--output", "r.csv", "--threads", 1, cwd=self.work, code=2,
                                 environment={"SLURM_MEM_PER_NODE": "30"}, timeout=120)
        self.assertRegex(finished.err, r"needs more than the \d+ MB of memory that its host has for it; take \d+M for a host, more hosts")
        self.assertEqual(list(self.work.iterdir()), [])

    def test_a_folder_in_memory(self):
        self.expect_refusal_without_a_disk(["wcc", "--graph", self.table, "--memory-limit", f"{LIMIT_MEBIBYTES}M"], ranks=(1,))
        self.expect_refusal(["wcc", "--graph", self.table, "--temp-dir", "/dev/shm"], "--temp-dir: /dev/shm is in memory, not on a disk", ranks=(1,))

    def test_the_estimate_counts_the_names(self):
        text = self.run_well("pregel", "wcc", "--graph", self.table, "--threads", 1, "--output", "r.csv", "--dry-run", cwd=self.work).out
        self.assertAlmostEqual(int(re.search(r"about (\d+) vertices", text)[1]) / self.vertices, 1, delta=0.04)
        estimate = float(re.search(r"at most (\d+) MB", text)[1]) * 1e6
        self.assertGreater(int(re.search(r"sbatch --mem=(\d+)M", text)[1]) * 2**20, estimate)
        metrics = self.wanted("wcc")[1]
        if not has_sanitizer():
            self.assertTrue(0.5 <= metrics["peak_rss_bytes"] / estimate <= 1, text)


if __name__ == "__main__":
    main()
