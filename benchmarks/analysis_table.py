#!/usr/bin/env python3
"""Centralities, similarity, biconnected components and toposort beside the faster of NetworKit and igraph, on two cores.

A cell is our time without loading over the peer's, on 2 ranks / on 2 threads: medians of turns, with default options. Both peers
run in the first turn, and the faster in the others. Needs NumPy, pandas, NetworKit and igraph. Exit code 1 if a geometric mean
exceeds 0.7 or a cell 2.
"""

from __future__ import annotations

import argparse
import functools
import sys
import tempfile
import warnings
from collections.abc import Callable
from pathlib import Path
from statistics import geometric_mean
from typing import Any

import igraph  # type: ignore[import-not-found]
import networkit as nk  # type: ignore[import-not-found]
import numpy as np
import pandas as pd  # type: ignore[import-untyped]
from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import metrics_of, on_ranks, program
from runner.rounds import medians, seconds_of
from runner.tables import print_head, print_row

SAMPLES, PAIRS = 64, 1_000_000


class Shape:
    """A file of `source target weight` lines, in the forms of the peers. It is undirected but for toposort."""

    def __init__(self, path: Path, scratch: Path) -> None:
        self.path, self.scratch = path, scratch
        rows = pd.read_csv(path, sep=" ", header=None).to_numpy()
        self.edges, self.weights, self.n = rows[:, :2], rows[:, 2].astype(float), int(rows[:, :2].max()) + 1
        self.alpha = min(0.1, 0.9 / np.bincount(self.edges.ravel()).max())
        self.pairs = self.edges[np.random.default_rng(1).permutation(len(rows))[:PAIRS]]
        self.pair_list = self.pairs.tolist()
        self.sources = np.random.default_rng(1).permutation(self.n)[:SAMPLES].tolist()

    @functools.cache  # noqa: B019
    def file_of(self, what: str) -> Path:
        rows = self.pairs if what == "pairs" else np.sort(self.edges, axis=1)
        pd.DataFrame(rows).to_csv(self.scratch / what, sep=" ", header=False, index=False)
        return self.scratch / what

    def kit(self, form: str) -> Any:
        u, v = np.ascontiguousarray((np.sort(self.edges, axis=1) if form == "dag" else self.edges).T, np.uint64)
        return nk.GraphFromCoo((self.weights, (u, v)) if form == "weighted" else (u, v), self.n, weighted=form == "weighted",
                               directed=form == "dag", edgesIndexed=form == "indexed")

    def ig(self, form: str) -> Any:
        return igraph.Graph(self.n, np.sort(self.edges, axis=1) if form == "dag" else self.edges, directed=form == "dag")


def best_by_networkit(graph: Any, _: Shape) -> None:
    """It has no function for the best of each vertex; this scores the same candidates, and does not select."""
    nk.linkprediction.JaccardIndex(graph).runOn(nk.linkprediction.MissingLinksFinder(graph).findAtDistance(2))


Peer = Callable[[Any, Shape], Any]
# Our options: whether the work is quadratic, the form of the graph, NetworKit's call and igraph's.
KERNELS: dict[str, tuple[bool, str, Peer | None, Peer | None]] = {
    "closeness": (True, "", lambda g, s: nk.centrality.Closeness(g, True, 1).run(), lambda g, s: g.closeness()),
    "harmonic": (True, "", lambda g, s: nk.centrality.HarmonicCloseness(g).run(), lambda g, s: g.harmonic_centrality()),
    "closeness --weighted": (True, "weighted", lambda g, s: nk.centrality.Closeness(g, True, 1).run(),
                             lambda g, s: g.closeness(weights=s.weights)),
    "bc": (True, "", lambda g, s: nk.centrality.Betweenness(g).run(), lambda g, s: g.betweenness()),
    "bc --weighted": (True, "weighted", lambda g, s: nk.centrality.Betweenness(g).run(), lambda g, s: g.betweenness(weights=s.weights)),
    "edge-bc": (True, "indexed", lambda g, s: nk.centrality.Betweenness(g, computeEdgeCentrality=True).run(),
                lambda g, s: g.edge_betweenness()),
    "similarity": (True, "", best_by_networkit, None),
    f"bc --samples {SAMPLES}": (False, "", lambda g, s: nk.centrality.EstimateBetweenness(g, SAMPLES, False, True).run(),
                                lambda g, s: g.betweenness(sources=s.sources)),
    "eigenvector": (False, "", lambda g, s: nk.centrality.EigenvectorCentrality(g).run(), lambda g, s: g.eigenvector_centrality()),
    "katz": (False, "", lambda g, s: nk.centrality.KatzCentrality(g, s.alpha, 1, 1e-9).run(), None),
    "similarity --pairs": (False, "", lambda g, s: nk.linkprediction.JaccardIndex(g).runOn(s.pair_list),
                           lambda g, s: g.similarity_jaccard(pairs=s.pair_list, loops=False)),
    "biconnected": (False, "", lambda g, s: nk.components.BiconnectedComponents(g).run(), lambda g, s: g.bridges()),
    "articulation": (False, "", lambda g, s: nk.components.BiconnectedComponents(g).run(), lambda g, s: g.articulation_points()),
    "toposort": (False, "dag", lambda g, s: nk.graphtools.topologicalSort(g), lambda g, s: g.topological_sorting()),
}


def ours(options: argparse.Namespace, kernel: str, shape: Shape, ranks: int) -> float:
    words = [*kernel.split(), *([shape.file_of("pairs")] if kernel.endswith("pairs") else [])]
    words += ["--graph", shape.file_of("dag")] if kernel == "toposort" else ["--graph", shape.path, "--undirected"]
    command = [*on_ranks(options, ranks), options.pregel or program(options, "pregel"), *words, "--threads", 2 // ranks, "--quiet"]
    return float(metrics_of(options, command)["run_seconds"])


def ratios(options: argparse.Namespace, kernel: str, shape: Shape, peers: dict[str, Callable[[], Any]]) -> tuple[float, float]:
    first = {name: seconds_of(work) for name, work in peers.items()}
    faster = min(first, key=first.__getitem__)
    measured = [first[faster]]

    def peer() -> float:
        return measured.pop() if measured else seconds_of(peers[faster])

    runs = [functools.partial(ours, options, kernel, shape, ranks) for ranks in (2, 1)]
    theirs, by_ranks, by_threads = medians(options.rounds, [peer, *runs])
    print(f"{shape.path.stem}, {kernel}: {faster} {theirs:.3f} s of {first}, ours {by_ranks:.3f} s and {by_threads:.3f} s", file=sys.stderr)
    return by_ranks / theirs, by_threads / theirs


def print_table(options: argparse.Namespace) -> int:
    nk.setNumberOfThreads(2)
    warnings.simplefilter("ignore")  # igraph's, of graphs that are not connected
    names = sorted(path.name for path in options.large.glob("*.wel"))
    cells: dict[str, list[tuple[float, float]]] = {kernel: [] for kernel in options.only}
    for name in names:
        for is_quadratic in {KERNELS[kernel][0] for kernel in options.only}:
            with tempfile.TemporaryDirectory() as scratch:
                shape = Shape((options.small if is_quadratic else options.large) / name, Path(scratch))
                builders = {"NetworKit": functools.cache(shape.kit), "igraph": functools.cache(shape.ig)}
                for kernel in (kernel for kernel in options.only if KERNELS[kernel][0] == is_quadratic):
                    _, form, *calls = KERNELS[kernel]
                    peers: dict[str, Callable[[], Any]] = {
                        peer: functools.partial(call, build(form), shape)
                        for (peer, build), call in zip(builders.items(), calls, strict=True) if call}
                    cells[kernel].append(ratios(options, kernel, shape, peers))
    print_head("kernel", *(Path(name).stem for name in names), "mean")
    means = {kernel: tuple(map(geometric_mean, zip(*row, strict=True))) for kernel, row in cells.items()}
    for kernel, row in cells.items():
        print_row(f"`{kernel}`", *(f"{a:.2g} / {b:.2g}" for a, b in [*row, means[kernel]]))
    return int(max(map(max, means.values())) > 0.7 or max(max(cell) for row in cells.values() for cell in row) > 2)


BENCHMARK = Benchmark(__doc__, print_table, "pregel", [
    Option("large", None, "a folder of .wel files", type=Path),
    Option("small", None, "the same shapes, for the kernels whose work is quadratic", type=Path),
    Option("--pregel", None, "the program, instead of that in --bin", type=Path),
    Option("--only", list(KERNELS), "these kernels only", nargs="+", choices=KERNELS, metavar="KERNEL"),
    ROUNDS,
], defaults={"launcher": "mpirun --bind-to none"})

if __name__ == "__main__":
    BENCHMARK.main()
