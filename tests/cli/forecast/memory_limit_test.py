"""A limit below what a job takes: edges go to disk, the bytes of results stay, and memory stays within the limit."""

import pathlib
import re
import shlex
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bad_input"))

from refusals import OUTPUTS, RefusalTest  # noqa: E402
from superstep_cli import has_sanitizer, main, read_json, run  # noqa: E402

GRAPH = ["--generate", "kron:scale=19,degree=32"]
JOBS = ["pagerank --iterations 5", "wcc", "bfs --source 1", "hits --iterations 2"]
RANKS = 2
LIMIT_MEBIBYTES = 290 if has_sanitizer() else 110
UNITS = {"MB": 1e6, "GB": 1e9}


class MemoryLimit(RefusalTest):

    @classmethod
    def setUpClass(cls):
        """What the jobs take, as the program says it beforehand: everything in memory, and with edges on disk."""
        super().setUpClass()
        text = run("pregel", *JOBS[0].split(), *GRAPH, "--dry-run", ranks=RANKS).out
        read = lambda pattern: float(re.search(pattern, text).group(1)) * UNITS[re.search(pattern, text).group(2)]
        cls.all_in_memory = RANKS * read(r"at most ([\d.]+) (MB|GB) at once")
        cls.least = read(r"with edges on disk: ([\d.]+) (MB|GB)")

    def results(self, *options, jobs=JOBS, ranks=RANKS):
        """What was printed, and the bytes of each job's result."""
        outputs = [f"{job.split()[0]}.out" for job in jobs]
        words = [word for job, output in list(zip(jobs, outputs))[1:] for word in ("--then", f"{job} --output {output}")]
        finished = self.run_well("pregel", *shlex.split(jobs[0]), *GRAPH, *options, "--output", outputs[0], *words, "--metrics",
                                 "m.json", ranks=ranks, cwd=self.work, timeout=120)
        return finished.out, [(self.work / output).read_bytes() for output in outputs]

    def test_ids_in_a_narrow_range_take_no_more_memory(self):
        def peak(last_line):
            (self.work / "edges.txt").write_text(edges + last_line)
            self.run_well("pregel", "degree", "--graph", "edges.txt", "--undirected", "--multi-edges", "keep", "--metrics", "m.json",
                          cwd=self.work)
            return read_json(self.work / "m.json")["peak_rss_bytes"]

        edges = "".join(f"{u} {v}\n" for u in range(1500) for v in range(1500))
        self.assertLess(peak("0 600000\n"), 1.2 * peak(""))

    def test_the_same_bytes_within_the_limit(self):
        self.assertLess(self.least, 0.7 * self.all_in_memory)
        limit = self.least * 1.2  # for the tables of four graphs
        _, wanted = self.results()
        peak = read_json(self.work / "m.json")["peak_rss_bytes"]
        out, found = self.results("--memory-limit", f"{limit / 2**20:.0f}M")
        self.assertIn("edges are on disk, in ", out)
        self.assertEqual(found, wanted)
        metrics = read_json(self.work / "m.json")
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        allowed = limit / RANKS
        self.assertLess(metrics["peak_rss_bytes"], allowed)
        self.assertLess(1.5 * allowed, peak)

    def test_a_hub_merged_edges_and_communities(self):
        """Each takes more for an edge than the graph does."""
        with (self.work / "hub.txt").open("w", encoding="ascii") as lines:
            lines.writelines(f"{row * row % 99991} {0 if row % 4 else row % 50021} {row % 7}\n" for row in range(4_000_000))
        for job in "sssp --source 1 --weighted", "degree --weighted --multi-edges sum", "louvain --relabel degree", "cdlp --iterations 2":
            results = []
            for limit in "off", f"{LIMIT_MEBIBYTES}M":
                self.run_well("pregel", *job.split(), "--graph", "hub.txt", "--memory-limit", limit, "--output", "r.txt", "--metrics",
                              "m.json", "--threads", 2, cwd=self.work, timeout=120)
                results.append((self.work / "r.txt").read_bytes())
            self.assertEqual(*results, job)
            metrics = read_json(self.work / "m.json")
            self.assertGreater(metrics["temporary_bytes_written"], 0, job)
            if not has_sanitizer():
                self.assertLess(metrics["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20, job)

    def test_edges_between_two_kinds_of_vertices(self):
        """The arcs along the edges and those against them have no target in common, and arrive in turns."""
        edges = "".join(f"{row % 50021} {60000 + row * row % 49999}\n" for row in range(1_000_000))
        (self.work / "edges.txt").write_text(16 * edges, encoding="ascii")
        results = set()
        for limit, threads in ("off", 2), (f"{LIMIT_MEBIBYTES}M", 1), (f"{LIMIT_MEBIBYTES}M", 32):
            self.run_well("pregel", "wcc", "--graph", "edges.txt", "--memory-limit", limit, "--threads", threads, "--output", "r.txt",
                          "--metrics", "m.json", cwd=self.work, timeout=120)
            results.add((self.work / "r.txt").read_bytes())
            metrics = read_json(self.work / "m.json")
            if limit != "off" and not has_sanitizer():
                self.assertLess(metrics["peak_rss_bytes"], LIMIT_MEBIBYTES * 2**20, threads)
        self.assertEqual(len(results), 1)

    def test_checkpoints_go_on_with_it(self):
        job = ["pagerank --iterations 8"]
        limited = ["--memory-limit", f"{self.least * 1.05 / 2**20:.0f}M", "--checkpoint-dir", "ck", "--checkpoint-every", "2"]
        _, wanted = self.results(jobs=job)
        died = run("pregel", *job[0].split(), *GRAPH, *limited, "--on-failure", "abort", "--inject", "rank=1,superstep=5", ranks=RANKS,
                   cwd=self.work)
        self.assertNotEqual(died.code, 0, str(died))
        out, found = self.results(*limited, "--resume", jobs=job)
        self.assertIn("edges are on disk, in ", out)
        self.assertEqual(found, wanted)

    def test_what_cannot_be(self):
        job = [*GRAPH, *OUTPUTS, "--memory-limit"]
        between = f"{self.least * 1.05 / 2**20:.0f}M"
        self.expect_refusal(["wcc", *job, "60M"],
                            re.compile(r"^the job needs more memory than its limit of 63 MB for 2 ranks; --memory-limit \d+M would do$"), ranks=(RANKS,))
        if has_sanitizer():
            self.skipTest("beside a sanitizer's memory, the edges are within the estimate's error")
        self.expect_refusal(["triangles", *job, between],
                            re.compile(r"would do \(triangles needs edges in memory\)$"), ranks=(RANKS,))
        self.expect_refusal(["gcn", "--variant", "sage", *job, between],
                            re.compile(r"would do \(gcn --variant sage needs edges in memory\)$"), ranks=(RANKS,))
        self.expect_refusal(["pagerank", "--combiner", "off", *job, between],
                            re.compile(r"would do \(pagerank with --combiner off needs edges in memory\)$"),
                            ranks=(RANKS,))
        self.expect_refusal_without_a_disk(["wcc", *job, between], ranks=(1, RANKS))

    def test_a_small_graph_gains_nothing_by_the_disk(self):
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        out = self.run_well("pregel", "wcc", "--generate", "kron:scale=8", "--memory-limit", "20M", "--dry-run", ranks=1).out
        self.assertRegex(out, r"would be refused: .* needs more memory than its limit of 21 MB; --memory-limit \d\dM would do")
        self.assertNotIn("on disk", out)

    def test_a_full_disk(self):
        """A limit of the size of files ends a write as a full disk does. On one rank: a launcher would reset the signal."""
        limit = f"{self.least * 1.05 / 2**20:.0f}M"
        self.expect_refusal(["wcc", *GRAPH, *OUTPUTS, "--memory-limit", limit],
                            re.compile(r"^cannot keep a temporary file in /.*: File too large$"), ranks=(1,), code=1,
                            before=["bash", "-c", "trap '' XFSZ; ulimit -f 20000; exec \"$@\"", "bash"])


if __name__ == "__main__":
    main()
