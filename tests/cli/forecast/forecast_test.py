"""--dry-run tells what a job takes and does nothing; a job that cannot fit is refused before it loads."""

import gzip
import itertools
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bad_input"))

from refusals import OUTPUTS, RefusalTest  # noqa: E402
from superstep_cli import has_sanitizer, main, read_json, run  # noqa: E402

UNITS = {"kB": 1e3, "MB": 1e6, "GB": 1e9}


def bytes_of(text, head):
    """What follows `head` on its line, in bytes."""
    number, unit = re.search(rf"{head} +([\d.]+) (kB|MB|GB)", text).groups()
    return float(number) * UNITS[unit]


class DryRun(RefusalTest):

    def dry_run(self, *arguments, **options):
        finished = self.run_well("pregel", *arguments, "--dry-run", cwd=self.work, timeout=30, **options)
        self.assertEqual(finished.err.strip(), "", str(finished))
        return finished.out

    def test_what_no_machine_holds_is_only_told(self):
        text = self.dry_run("pagerank", "--generate", "kron:scale=36", "--iterations", 20, "--then", "wcc --output w.txt",
                            "--then", "wcc --variant textbook", "--then", "bc --source 1", "--then", "triangles", "--output",
                            "r.txt", "--metrics", "m.json", ranks=3)
        self.assertEqual(list(self.work.iterdir()), [])
        self.assertIn("graph: 68719476736 vertices, 1099511627776 edges listed, undirected (from the generator's formula)",
                      text)
        self.assertGreater(bytes_of(text, "at most"), 10 * 2**40 / 3)
        self.assertRegex(text, r"\n  load +\d+ s\n")
        self.assertRegex(text, r"\n  pagerank +\d+ s  \([\d.]+ ns per edge in 11 supersteps, 10 of 20 iterations\)\n")
        self.assertEqual(len(re.findall(r"\n  wcc +\d+ s  \([\d.]+ ns per edge in \d+ supersteps\)", text)), 2)
        self.assertRegex(text, r"\n  bc +\d+ s  \([\d.]+ ns per edge in \d+ supersteps\)\n")
        self.assertRegex(text, r"\n  triangles +\d+ s  \([\d.]+ ns per edge in \d+ supersteps\)\n")

    def test_every_algorithm_has_a_time(self):
        known = run("pregel", "nonsense", "--generate", "chain:n=3").err
        names = re.search(r"known: (.*)", known).group(1).split(", ")
        self.assertGreater(len(names), 15)
        names.remove("ising")  # which has no supersteps to measure
        self.assertIn("--dry-run does not go with --serialisable",
                      run("pregel", "ising", "--serialisable", "--generate", "chain:n=3", "--dry-run").err)
        names.remove("toposort")  # which needs directions
        first, *others = (f"{name} --source 1" if name in ("bfs", "sssp", "ppr") else name for name in names)
        text = self.dry_run(*first.split(), *itertools.chain(*(("--then", other) for other in others)), "--generate",
                            "kron:scale=16")
        for name in names:
            self.assertRegex(text, rf"\n  {name} +[\d.e-]+ s  \(")
        self.assertIn(", 64 of 65536 sources)", text)  # bc
        text = self.dry_run("toposort", "--then", "bc --samples 500", "--generate", "kron:scale=12", "--directed")
        self.assertRegex(text, r"toposort +[\d.e-]+ s .*\n  bc .*, 64 of 500 sources\)")
        self.assertEqual(self.dry_run("wcc", "--generate", "er:n=0,edges=0").count("\n"), 18)

    def test_what_cannot_run_on_the_small_graph(self):
        """The variant needs a bipartite graph."""
        text = self.dry_run("matching", "--variant", "textbook", "--directed", "--generate", "er:n=1000,edges=9000", ranks=2)
        self.assertRegex(text, r"\n  matching +\?  \(.*has edges in and out")

    def test_time_follows_the_work(self):
        """Twice the iterations, sources or repetitions are about twice the time; more than the noise of a busy machine."""

        def seconds(*arguments):
            text = self.dry_run(*arguments, "--generate", "kron:scale=24")
            return float(re.search(r"\n  (?:pagerank|bfs) +([\d.]+) s", text).group(1))

        self.assertGreater(seconds("pagerank", "--iterations", 1000), 5 * seconds("pagerank", "--iterations", 10))
        (self.work / "sources.txt").write_text("".join(f"{i}\n" for i in range(100)), encoding="utf-8")
        self.assertGreater(seconds("bfs", "--sources", "sources.txt", "--sources-as", "runs", "--repeat", 10),
                           5 * seconds("bfs", "--source", 1))

    def test_sizes_of_files(self):
        self.run_well("graphgen", "kron:scale=11", "--output", "g.txt", "--vertices", "all.v", cwd=self.work)
        vertices, edges = (sum(not line.startswith("#") for line in (self.work / name).read_text().splitlines())
                           for name in ("all.v", "g.txt"))
        for name in "g.mtx", "g.metis", "g.gr", "g.h5", "g.txt.gz", "g.e":
            if name.endswith(".gz"):
                (self.work / name).write_bytes(gzip.compress((self.work / "g.txt").read_bytes()))
            else:
                self.run_well("graphgen", "--convert", "g.txt", name, "--vertices", "all.v", "--undirected", cwd=self.work)
            text = self.dry_run("wcc", "--graph", name)
            about, found_vertices, found_edges = re.match(
                r"graph: (about )?(\d+) vertices, (?:about )?(\d+) edges listed, ", text).groups()
            # A dimacs file lists both directions of an undirected edge.
            wanted = 2 * edges if name == "g.gr" else edges
            if name in ("g.txt.gz", "g.e"):
                self.assertTrue(about)
                self.assertLess(abs(int(found_edges) - wanted), 0.1 * wanted, name)
                self.assertLess(abs(int(found_vertices) - vertices), 0.3 * vertices, name)
            else:
                self.assertEqual((about, int(found_edges)), (None, wanted), name)
                self.assertGreaterEqual(vertices, int(found_vertices), name)

    def test_large_text_is_counted(self):
        lines = [f"{i % 5000} {i * 7919 % 60000}\n" for i in range(200000)]
        (self.work / "g.txt").write_text("".join(lines), encoding="utf-8")
        text = self.dry_run("wcc", "--graph", "g.txt", ranks=2)
        vertices, edges = map(int, re.match(r"graph: about (\d+) vertices, about (\d+) edges", text).groups())
        self.assertLess(abs(edges - 200000), 2000)
        self.assertLess(abs(vertices - 60000), 600)

    def test_against_the_real_peak(self):
        job = ["pagerank", "--generate", "er:n=200000,edges=3000000", "--iterations", 3, "--metrics", "m.json"]
        self.run_well("pregel", *job, "--quiet", ranks=2, cwd=self.work)
        metrics = read_json(self.work / "m.json")
        if has_sanitizer():
            self.skipTest("a sanitizer's memory is not ours")
        text = self.dry_run(*job, ranks=2)
        self.assertTrue(0.5 <= metrics["peak_rss_bytes"] / bytes_of(text, "at most") <= 1, text)
        self.assertLess(abs(bytes_of(text, "graph  ") / (metrics["graph_bytes"] / 2) - 1), 0.25, text)

    def test_a_changing_graph_takes_more_and_nothing_is_done(self):
        (self.work / "changes.txt").write_text("+ 1 2\n", encoding="utf-8")
        (self.work / "batches").mkdir()
        job = ["wcc", "--generate", "er:n=1000000,edges=2000000", "--output", "r.txt"]
        fixed, once, watched = (bytes_of(self.dry_run(*job, *words), "at most") for words in (
            [], ["--delta", "changes.txt"], ["--watch", "batches", "--checkpoint-dir", "saved"]))
        self.assertGreater(once, 1.3 * fixed)
        self.assertGreater(watched, 1.3 * once)
        self.assertEqual(sorted(path.name for path in self.work.iterdir()), ["batches", "changes.txt"])

    def test_needs_a_graph(self):
        self.expect_refusal(["wcc", "--dry-run", "--graph", "absent.txt"],
                            re.compile("^cannot open absent.txt: No such file or directory"))
        self.expect_refusal(["wcc", "--dry-run", "--resume", "--checkpoint-dir", "saved"],
                            "--dry-run looks at a graph: give --graph or --generate")


class Limits(RefusalTest):

    def test_a_job_that_cannot_fit_is_refused(self):
        if has_sanitizer():
            self.skipTest("a sanitizer's memory alone exceeds the limit")
        job = ["wcc", "--generate", "kron:scale=22"]
        self.expect_refusal([*job, *OUTPUTS, "--memory-limit", "300M"], re.compile(
            r"^the job on 4194304 vertices and 67108864 edges needs more memory than its limit of 315 MB for 2 ranks; "
            r"--memory-limit \d+M would do$"), ranks=(2,))

    def test_a_job_that_exceeds_its_host_is_refused(self):
        total = int(re.search(r"MemTotal: +(\d+)", pathlib.Path("/proc/meminfo").read_text()).group(1)) * 1024
        self.expect_refusal(["triangles", "--generate", f"er:n=1000,edges={int(0.9 * total / 8)}", *OUTPUTS],
                            re.compile(r" edges needs more than the [\d.]+ GB of memory that its host has for it; take \d+G"), ranks=(1,))

    def test_the_graph_bounds_what_an_option_asks_for(self):
        (self.work / "g.txt").write_text("1 2\n1 2\n2 3\n", encoding="utf-8")
        every_match = ["similarity", "--best", 10**9, "--memory-limit", "500M"]
        self.run_well("pregel", *every_match, "--graph", "g.txt", "--output", "r.txt", cwd=self.work)
        self.assertEqual([line.split()[:2] for line in (self.work / "r.txt").read_text().splitlines()], [["1", "3"], ["3", "1"]])
        self.run_well("pregel", *every_match, "--generate", "grid:rows=200,cols=200")
        self.expect_refusal([*every_match, "--generate", "er:n=100000,edges=5000000"], re.compile(" edges needs more memory "), ranks=(1,))

    def test_ulimit_counts(self):
        small = ["wcc", "--generate", "chain:n=100"]
        if has_sanitizer():
            self.skipTest("a sanitizer reserves terabytes of addresses")
        for option in "-v", "-d":
            limited = ["bash", "-c", f'ulimit {option} 1500000; exec "$@"', "bash"]
            self.run_well("pregel", *small, before=limited)
            refused = self.run_well("pregel", "wcc", "--generate", "er:n=1000,edges=150000000", before=limited, code=2)
            self.assertLess(bytes_of(refused.err, "on each rank, where ulimit -v or -d leaves"), 1500000 * 1024)

    def test_limits_that_leave_room(self):
        small = ["wcc", "--generate", "chain:n=100", "--quiet"]
        for limit in "off", "1G", "auto", "900M":
            self.run_well("pregel", *small, "--memory-limit", limit, cwd=self.work)
        self.run_well("pregel", "wcc", "--generate", "er:n=1000,edges=200000", "--quiet", "--memory-limit", "off")
        for limit in "lots", "0", "-1", "12Q", "12MB", "1e9", "99999999999T":
            self.expect_refusal([*small, f"--memory-limit={limit}"],
                                f"--memory-limit {limit}: auto, off or bytes are wanted, as 500M or 12G")


if __name__ == "__main__":
    main()
