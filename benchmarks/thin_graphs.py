#!/usr/bin/env python3
"""How the time of each algorithm grows on long, thin graphs and on hubs, when the graph becomes ten times as large.

Linear work gives a factor of 10 and quadratic work 100. A cell is the worst factor over ordered and shuffled ids and the numbers of
ranks. Runs that stay under a few milliseconds are shown as "-", as their factor is noise. Exit code 1 if a factor exceeds 20.
"""

import argparse
import math
import random
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from engine_runs import engine_benchmark, pregel
from runner.benchmark import Option
from runner.tables import markdown_table, write_atomically

Edges = Iterator[tuple[int, int]]
LIMIT = 20
NOISE_SECONDS = 0.01
# The first has no options, as --then would pass them on to the others.
ALGORITHMS = ["wcc", "pagerank --iterations 10", "ppr --source {} --iterations 10", "hits --iterations 10", "triangles", "lcc", "msf",
              "mis", "coloring", "matching", "degree", "bfs --source {}", "sssp --source {}", "bc --source {}", "scc", "kcore",
              "diameter", "ktruss", "cdlp", "louvain", "leiden", "random-walk", "gcn", "closeness --source {}", "edge-bc --samples 8",
              "eigenvector --iterations 10", "katz --iterations 10", "similarity", "biconnected", "articulation", "toposort"]


def path(n: int) -> Edges:
    return ((v, v + 1) for v in range(n - 1))


def cycle(n: int) -> Edges:
    return ((v, (v + 1) % n) for v in range(n))


def ladder(n: int) -> Edges:
    """Its rungs point both ways, so it is a chain of strongly connected components."""
    yield from ((v, v + 2) for v in range(n - 2))
    yield from ((v, v ^ 1) for v in range(n - n % 2))


def tree(n: int) -> Edges:
    """A deep one: the parent is among the eight vertices before."""
    draw = random.Random(1)
    return ((max(0, v - draw.randint(1, 8)), v) for v in range(1, n))


def grid(n: int) -> Edges:
    side = math.isqrt(n)
    yield from ((v, v + 1) for v in range(n - 1) if (v + 1) % side)
    yield from ((v, v + side) for v in range(n - side))


def dag(n: int) -> Edges:
    return ((v, v + step) for v in range(n) for step in (1, 2, 5) if v + step < n)


def hub(n: int) -> Edges:
    """A path, whose vertices all have an edge to one more."""
    yield from path(n - 1)
    yield from ((v, n - 1) for v in range(n - 1))


SHAPES: dict[str, Callable[[int], Edges]] = {"path": path, "cycle": cycle, "ladder": ladder, "tree": tree, "grid": grid, "dag": dag,
                                             "hub": hub}


def write_graph(file: Path, edges: Edges, n: int, shuffled: bool) -> int:
    """Returns the id of the first vertex."""
    draw = random.Random(2)
    ids = draw.sample(range(n), n) if shuffled else range(n)
    file.write_text("".join(f"{ids[u]} {ids[v]} {draw.randint(1, 255)}\n" for u, v in edges), encoding="ascii")
    return ids[0]


def seconds_of(options: argparse.Namespace, file: Path, source: int, algorithms: list[str]) -> list[float]:
    """Medians, from one job that runs them all."""
    first, *others = (algorithm.format(source) for algorithm in algorithms)
    name, *words = first.split()
    then = [word for other in others for word in ("--then", other)]
    metrics = pregel(options, name, [*words, "--graph", file, "--weighted", "--threads", 1, "--repeat", options.rounds, *then])
    return [run["run_seconds"] for run in (metrics, *metrics.get("then", []))]


def worst_factors(options: argparse.Namespace, shape: str, algorithms: list[str]) -> list[float]:
    """0 for an algorithm that is too fast to measure."""
    worst = [0.0] * len(algorithms)
    for shuffled in (False, True):
        sizes = (options.vertices, 10 * options.vertices)
        files = [options.work / f"{shape}{n}.el" for n in sizes]
        sources = [write_graph(file, SHAPES[shape](n), n, shuffled) for file, n in zip(files, sizes, strict=True)]
        for ranks in options.on_ranks:
            options.ranks = ranks
            small, large = (seconds_of(options, file, source, algorithms) for file, source in zip(files, sources, strict=True))
            for i, algorithm in enumerate(algorithms):
                factor = large[i] / small[i] if large[i] > NOISE_SECONDS else 0
                worst[i] = max(worst[i], factor)
                if factor > LIMIT:
                    print(f"{algorithm.split()[0]}, {'shuffled' if shuffled else 'ordered'} {shape}, {ranks} ranks: "
                          f"{small[i]:.4f} s, then {large[i]:.4f} s", file=sys.stderr)
        for file in files:
            file.unlink()
    return worst


def print_table(options: argparse.Namespace) -> int:
    algorithms = [algorithm for algorithm in ALGORITHMS if not options.only or algorithm.split()[0] in options.only]
    columns = [worst_factors(options, shape, algorithms) for shape in options.shapes]
    rows = [[f"`{algorithm.split()[0]}`", *(f"{factor:.0f}" if factor else "-" for factor in factors)]
            for algorithm, *factors in zip(algorithms, *columns, strict=True)]
    table = markdown_table(["algorithm", *options.shapes], rows) + "\n"
    print(table)
    write_atomically(options.results / "table.md", table)
    return int(max(map(max, columns)) > LIMIT)


BENCHMARK = engine_benchmark(__doc__, print_table, "thin_graphs", [
    Option("--vertices", 10_000, "of the smaller graph"),
    Option("--on-ranks", [1, 2, 4], "the numbers of ranks", type=int, nargs="+"),
    Option("--shapes", list(SHAPES), "these graphs only", nargs="+", choices=SHAPES),
    Option("--only", None, "these algorithms only", nargs="+", choices=[algorithm.split()[0] for algorithm in ALGORITHMS]),
])

if __name__ == "__main__":
    BENCHMARK.main()
