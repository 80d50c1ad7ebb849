"""Every algorithm with default options, against the faster of NetworKit and igraph, on all cores of this machine.

A ratio is Superstep's time over the peer's. `command` is the `run_seconds` of pregel, against the peer's algorithm on a graph that it
has built. `Python` is the time from NumPy arrays to the values, against the peer's building and algorithm. Exit code 1 if two answers
differ. For heuristics, the table shows the quality of both answers instead.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import geometric_mean
from typing import Any

import numpy as np
import pandas as pd
from runner.benchmark import ROUNDS, Benchmark, Option, positive
from runner.launch import RunFailed, metrics_of, program, run
from runner.rounds import alternate, median_of
from runner.tables import print_head, print_row

from peers.algorithm_calls import CASES, Edges
from peers.graphs import GRAPHS, prepared_graphs

PEERS = ("NetworKit", "igraph")
LONG_SECONDS = 20  # a peer that takes longer runs only once


def in_python(options: argparse.Namespace, library: str, name: str) -> dict[str, Any]:
    """Empty if the library lacks the algorithm."""
    outcome = options.work / "outcome.npz"
    outcome.unlink(missing_ok=True)
    python, path = (options.python, {"PYTHONPATH": str(options.bin.parent / "python")}) if library not in PEERS else (sys.executable, {})
    run(options, [python, Path(__file__).with_name("algorithm_calls.py"), library, name, options.work / "edges.npz", outcome],
        env={**os.environ, **path})
    if not outcome.exists():
        return {}
    found = np.load(outcome)
    return {"alone": float(found["alone"]), "whole": float(found["whole"]), "answer": found["answer"]}


def command_for(options: argparse.Namespace, edges: Edges, name: str) -> list[object]:
    """Writes the files that it reads."""
    def table(file: str, *columns: Any) -> Path:
        pd.DataFrame(dict(enumerate(columns))).to_csv(options.work / file, sep=" ", header=False, index=False)
        return Path(options.work / file)

    case, edges = CASES[name], edges.for_algorithm(name)
    graph = table("edges.txt", edges.u, edges.v, *([edges.weights] if case.weighted else []))
    words: list[object] = [program(options, "pregel"), name, "--graph", graph, "--directed" if case.directed else "--undirected", "--quiet"]
    if name in ("ppr", "bfs", "sssp"):
        words += ["--source", edges.source]
    elif name == "bc":
        words += ["--sources", table("sources.txt", edges.sources)]
    elif name == "similarity":
        words += ["--pairs", graph]
    elif name == "aggregate":
        words += ["--values", table("values.txt", np.arange(edges.count), np.ones(edges.count))]
    return words


def agree(kind: str, ours: np.ndarray, theirs: np.ndarray) -> bool:
    if kind == "groups":
        return len(np.unique(ours)) == len(np.unique(theirs)) == len(np.unique(np.column_stack((ours, theirs)), axis=0))
    if kind == "scores":
        return bool(np.corrcoef(ours, theirs)[0, 1] > 1 - 1e-6)
    return bool(np.allclose(ours, theirs, rtol=1e-9))


def compare_on(options: argparse.Namespace, graph: str, edges: Edges, name: str) -> tuple[float, float] | None:
    """Prints a row, and returns its ratios if there is a peer."""
    command = command_for(options, edges, name)
    runs: list[Callable[[], Any]] = [lambda: {"alone": metrics_of(options, command)["run_seconds"]},
                                     *(partial(in_python, options, library, name) for library in ("Superstep", *PEERS))]
    results = alternate(options.rounds, runs, once_if=lambda found: not found or found["alone"] > LONG_SECONDS)
    by_command, ours, *others = map(median_of, results)
    peers = {library: found for library, found in zip(PEERS, others, strict=True) if found}
    kind, start = CASES[name].answer, (graph, f"`{name}`", f"{by_command['alone'] * 1000:.1f}")
    answers = {library: found["answer"] for library, found in peers.items() if found["answer"].size}
    for library, answer in answers.items():
        if kind != "quality" and not agree(kind, ours["answer"], answer):
            raise RunFailed(f"{name} on {graph}: the answers of Superstep and {library} differ")
    if not peers:
        print_row(*start, "none", "", "", "", "")
        return None
    best = min(peers, key=lambda library: peers[library]["alone"])
    ratios = by_command["alone"] / peers[best]["alone"], ours["whole"] / min(found["whole"] for found in peers.values())
    verdict = " / ".join(f"{answer:.6g}" for answer in (ours["answer"], answers[best])) if kind == "quality" else "same"
    print_row(*start, best, f"{peers[best]['alone'] * 1000:.1f}", *(f"{ratio:.2f}" for ratio in ratios), verdict)
    return ratios


def compare(options: argparse.Namespace) -> None:
    print_head("graph", "algorithm", "ms", "peer", "peer's ms", "command", "Python", "answers")
    rows: dict[str, list[tuple[float, float]]] = {}
    for graph in prepared_graphs(options):
        matrix = graph.matrix.tocoo()
        edges = Edges(matrix.row.astype(np.int64), matrix.col.astype(np.int64), matrix.data)
        np.savez(options.work / "edges.npz", u=edges.u, v=edges.v, weights=edges.weights)
        for name in options.only:
            if CASES[name].all_sources and len(edges.u) > options.small:
                continue
            if ratios := compare_on(options, graph.name, edges, name):
                rows.setdefault(f"`{name}`", []).append(ratios)
    print()
    print_head("algorithm", "command: geometric mean (worst)", "Python: geometric mean (worst)")
    rows["all"] = [ratios for cells in rows.values() for ratios in cells]
    for title, cells in rows.items():
        print_row(title, *(f"{geometric_mean(column):.2f} ({max(column):.2f})" for column in zip(*cells, strict=True)))


BENCHMARK = Benchmark(__doc__, compare, "pregel graphgen superstep_python", [
    GRAPHS,
    Option("--only", list(CASES), "these algorithms only", nargs="+", choices=CASES, metavar="ALGORITHM"),
    Option("--python", sys.executable, "the interpreter that Superstep was built for, if the peers need another"),
    Option("--small", 100_000, "the most edges for algorithms that search from every vertex", type=positive),
    ROUNDS,
])
