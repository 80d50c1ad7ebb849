"""PageRank's default tolerance on more than a million vertices."""

import hashlib

from superstep_cli import CliTest, main

VERTICES = 1_250_000
GRAPH = ["--generate", f"chain:n={VERTICES}"]
TOLERANCES = "", f"--tolerance {1e-3 / VERTICES!r}", "--tolerance 1e-9"
# The first update changes a rank by 9e-10, between the two tolerances: beside an end of the chain by damping / 2n.
PAGERANK, PPR = "pagerank --damping 0.00225", "ppr --source 0 --damping 9e-10"


class DefaultTolerance(CliTest):

    def expect_smaller_default(self, job):
        default, scaled, fixed = (hashlib.sha1((self.work / f"{job}-{n}.h5").read_bytes()).digest() for n in range(3))
        self.assertEqual(default, scaled, job)
        self.assertNotEqual(default, fixed, job)

    def check(self, jobs, *options):
        runs = [f"--then={job} {tolerance} --output {name}-{n}.h5" for name, job in jobs.items()
                for n, tolerance in enumerate(TOLERANCES)]
        self.run_well("pregel", *runs[0].removeprefix("--then=").split(), *runs[1:], *GRAPH, *options, cwd=self.work,
                      timeout=200)
        for name in jobs:
            self.expect_smaller_default(name)

    def test_supersteps(self):
        self.check({"standard": PAGERANK, "ppr": PPR, "textbook": PAGERANK + " --variant textbook"})

    def test_without_barriers(self):
        # With more threads, timing decides the order of the updates, and with it the last digits.
        self.check({"ppr": "ppr --source 0"}, "--mode", "block", "--fixed-threshold", "--threads", 1)


if __name__ == "__main__":
    main()
