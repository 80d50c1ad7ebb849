#!/usr/bin/env python3
"""What keeping a graph in memory is worth: PageRank by pregel and as a chain of MapReduce jobs, in turns.

Medians; the ranks of both must agree within 1e-9 of each other. The files of the chain go to a temporary directory (TMPDIR).
"""

import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import metrics_of, on_ranks, program, run_job
from runner.rounds import alternate


def ranks_in(paths):
    return {vertex: float(rank) for path in paths for vertex, rank in map(str.split, path.read_text().splitlines())}


def measure(options):
    work, common = options.work, ("--generate", f"kron:scale={options.scale}", "--iterations", options.iterations)
    chain = [*on_ranks(options, options.ranks), program(options, "mapreduce_pagerank"), *common, "--directory", work / "rounds"]
    told = {}
    told["pregel"], told["mapreduce"] = alternate(options.rounds, [
        lambda: run_job(options, options.ranks, "pregel", "pagerank", *common, "--output", work / "pregel.txt"),
        lambda: metrics_of(options, [*chain, "--output", work / "chain.txt"])])
    ours = ranks_in([work / "pregel.txt"])
    theirs = ranks_in([work / f"chain.txt.{rank}" for rank in range(options.ranks)])
    apart = max((abs(theirs[vertex] / rank - 1) for vertex, rank in ours.items()), default=0)
    if ours.keys() != theirs.keys() or apart > 1e-9:
        sys.exit(f"mapreduce_baseline.py: the two disagree, by {apart:.1e} of a rank")
    seconds = {name: statistics.median(run["run_seconds"] for run in runs) for name, runs in told.items()}
    ratio = statistics.median(b["run_seconds"] / a["run_seconds"] for a, b in zip(told["pregel"], told["mapreduce"]))
    print(f"pregel {seconds['pregel']:.4f} s, through the disk {seconds['mapreduce']:.4f} s: {ratio:.0f} x; "
          f"{told['mapreduce'][0]['bytes'] / options.iterations / 1e6:.1f} MB a round; largest difference {apart:.0e}")


BENCHMARK = Benchmark(__doc__, measure, "pregel mapreduce_pagerank", [
    Option("--scale", 16, "of the Kronecker graph"),
    Option("--ranks", 2, "of both"),
    Option("--iterations", 10, "of PageRank"),
    ROUNDS,
], defaults={"limit": 600})

if __name__ == "__main__":
    BENCHMARK.main()
