#!/usr/bin/env python3
"""Users' vertex programs beside the built-in sssp: milliseconds without loading, as medians of alternating runs.

Each GRAPH is a weighted edge list and a source, as FILE:VERTEX. Edges are taken as undirected.
"""

import argparse
import json
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import RunFailed, metrics_of, on_ranks, program, run, virtual_hosts
from runner.rounds import medians
from runner.tables import print_head, print_row

BY_PRIORITY = ("sssp", "shortest", "widest")


def compare(options: argparse.Namespace, names: Sequence[str], places: Mapping[str, tuple[list[object], int]]) -> None:
    """`places` have a launcher and a number of threads."""
    print_head("graph", "on", *names)
    for graph in options.graphs:
        file, _, source = graph.rpartition(":")
        job = ["--graph", file, "--undirected", "--weighted", "--source", source, "--quiet"]
        runs = [partial(metrics_of, options, [*launcher, program(options, "own_programs"), name, *job, "--threads", threads])
                for launcher, threads in places.values() for name in names]
        cells = (f"{1000 * found['run_seconds']:.0f} ms, {found['peak_rss_bytes'] / 2**20:.0f} MiB" for found in medians(options.rounds, runs))
        for place in places:
            print_row(Path(file).stem, place, *(next(cells) for _ in names))


def local(options: argparse.Namespace) -> None:
    compare(options, (*BY_PRIORITY, "any-order", "paper"), {"1 thread": ([], 1), "2 threads": ([], 2), "2 ranks": (on_ranks(options, 2), 1)})


def virtual(options: argparse.Namespace) -> None:
    with virtual_hosts("10gbit") as launcher:
        compare(options, BY_PRIORITY, {"4 hosts": (launcher, 1)})


def plain_loop(options: argparse.Namespace, file: str, source: str) -> Any:
    return json.loads(run(options, [program(options, "plain_supersteps"), file, source]).stdout)


def plain(options: argparse.Namespace) -> None:
    names = ("paper", "any-order")
    print_head("graph", "plain loop", *names)
    for graph in options.graphs:
        file, _, source = graph.rpartition(":")
        job = ["--graph", file, "--undirected", "--weighted", "--source", source, "--quiet", "--threads", 1]
        runs = [partial(metrics_of, options, [program(options, "own_programs"), name, *job]) for name in names]
        results = medians(options.rounds, [partial(plain_loop, options, file, source), *runs])
        if len({found["messages_sent"] for found in results}) != 1:
            raise RunFailed(f"the programs do not send the same number of messages on {file}")
        print_row(Path(file).stem, *(f"{1000 * found['run_seconds']:.0f} ms" for found in results))


def seconds_of(algorithm: Callable[..., Any], *arguments: object, threads: int = 1) -> dict[str, float]:
    return {"run_seconds": algorithm(*arguments, threads=threads).report["run_seconds"]}


def python(options: argparse.Namespace) -> None:
    import own_python_programs as own
    import superstep

    print_head("graph", "sssp", "shortest", "any-order", "on 2 threads", "ranks", "C++ any-order", "C++ ranks")
    for name in options.graphs:
        file, _, source = name.rpartition(":")
        graph = superstep.Graph.read(file, directed=False, weighted=True)
        job = ["--graph", file, "--undirected", "--quiet", "--threads", 1]
        runs = [partial(seconds_of, graph.sssp, source), partial(seconds_of, own.shortest, graph, source),
                *(partial(seconds_of, own.any_order, graph, source, threads=threads) for threads in (1, 2)),
                partial(seconds_of, own.ranks, graph),
                partial(metrics_of, options, [program(options, "own_programs"), "any-order", *job, "--weighted", "--source", source]),
                partial(metrics_of, options, [program(options, "own_programs"), "ranks", *job])]
        print_row(Path(file).stem, *(f"{1000 * found['run_seconds']:.0f} ms" for found in medians(options.rounds, runs)))


BENCHMARK = Benchmark(__doc__, {
    local: "threads and ranks of this machine",
    plain: "one thread, against a sequential loop with the same messages; needs integer ids and weights",
    virtual: "four virtual hosts at 10 Gbit/s; needs root",
    python: "the same programs in Python, on one thread; needs Numba",
}, "own_programs plain_supersteps", [Option("graphs", None, "what to search", nargs="+", metavar="GRAPH"), ROUNDS])

if __name__ == "__main__":
    BENCHMARK.main()
