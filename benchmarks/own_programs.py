#!/usr/bin/env python3
"""Users' vertex programs beside the built-in sssp: milliseconds without loading, as medians of alternating runs.

Each GRAPH is a weighted edge list and a source, as FILE:VERTEX. Edges are taken as undirected.
"""

import argparse
from functools import partial
from pathlib import Path

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import metrics_of, on_ranks, program
from runner.rounds import medians
from runner.tables import print_head, print_row

PROGRAMS = ("sssp", "shortest", "any-order", "paper")


def local(options: argparse.Namespace) -> None:
    places = {"1 thread": ([], 1), "2 threads": ([], 2), "2 ranks": (on_ranks(options, 2), 1)}  # launcher and threads
    print_head("graph", "on", *PROGRAMS)
    for graph in options.graphs:
        file, _, source = graph.rpartition(":")
        job = ["--graph", file, "--undirected", "--weighted", "--source", source, "--quiet"]
        runs = [partial(metrics_of, options, [*launcher, program(options, "own_programs"), name, *job, "--threads", threads])
                for launcher, threads in places.values() for name in PROGRAMS]
        cells = (f"{1000 * found['run_seconds']:.0f} ms, {found['peak_rss_bytes'] / 2**20:.0f} MiB" for found in medians(options.rounds, runs))
        for place in places:
            print_row(Path(file).stem, place, *(next(cells) for _ in PROGRAMS))


BENCHMARK = Benchmark(__doc__, {
    local: "threads and ranks of this machine",
}, "own_programs", [Option("graphs", None, "what to search", nargs="+", metavar="GRAPH"), ROUNDS])

if __name__ == "__main__":
    BENCHMARK.main()
