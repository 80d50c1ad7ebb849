#!/usr/bin/env python3
"""Every algorithm of pregel beside a shared-memory program for the same work: the table of benchmarks/results/graph_kernels.md.

The two take turns on the same graph; the table shows medians. What a reference does otherwise than pregel stands beside it.
Only the standard library is used. benchmarks/run_kernels.sh builds everything and calls this.
"""

import dataclasses
import sys
from pathlib import Path

from engine_runs import RunFailed, Tools, markdown_table, median, table_options, write_atomically
from engine_table import Graphs, circumstances, seconds_text


@dataclasses.dataclass
class Kernel:
    """An algorithm as pregel runs it, and its reference; without one, `about` says why."""
    algorithm: str
    work: str
    options: tuple = ()
    reference: tuple = ()
    about: str = ""
    weighted: bool = False
    sources: bool = False     # a run a source
    one_source: bool = False  # of pregel's, which else would take all in one run


KERNELS = [
    Kernel("pagerank", "20 rounds", ("--iterations", 20), ("pagerank", "--rounds", 20), "pull, single precision"),
    Kernel("ppr", "20 rounds", ("--iterations", 20), ("pagerank", "--rounds", 20),
           "PageRank, pull, single precision", one_source=True),
    Kernel("hits", "5 rounds", ("--iterations", 5), ("hits", "--rounds", 5), "pull, single precision"),
    Kernel("bfs", "median over sources", (), ("bfs",), "direction-optimising", sources=True),
    Kernel("sssp", "weights 1..255, median over sources", (), ("sssp",), "delta-stepping", weighted=True, sources=True),
    Kernel("wcc", "", (), ("components", "--afforest"), "Afforest"),
    Kernel("scc", "", (), ("scc",), "trimming, forward and backward search"),
    Kernel("kcore", "", (), ("kcore",), "peeling"),
    Kernel("bc", "one source", (), ("bc",), "Brandes, median over sources", sources=True, one_source=True),
    Kernel("triangles", "", (), ("triangles",), "merged lists along a degree order"),
    Kernel("lcc", "", (), ("lcc",), "marked neighbours"),
    Kernel("cdlp", "5 rounds", ("--iterations", 5), ("cdlp", "--rounds", 5), "sorted labels"),
    Kernel("coloring", "", (), ("coloring",), "greedy by id, sequential: another colouring"),
    Kernel("mis", "", (), ("mis",), "greedy by id, sequential: another set"),
    Kernel("matching", "", (), ("matching",), "greedy by id, sequential: another matching"),
    Kernel("msf", "weights 1..255", (), ("msf",), "Kruskal, parallel sort", weighted=True),
    Kernel("random-walk", "10 steps", ("--iterations", 10), ("random-walk", "--rounds", 10), "walk by walk"),
    Kernel("random-walk", "10 steps, p 0.5, q 2", ("--iterations", 10, "--p", 0.5, "--q", 2),
           ("random-walk", "--rounds", 10, "-p", 0.5, "-q", 2), "walk by walk, by rejection"),
    Kernel("gcn", "2 layers of 16", (), ("gcn", "--rounds", 2), "single precision"),
    Kernel("diameter", "", about="some searches as those of bfs"),
    Kernel("degree", "", about="one superstep"),
    Kernel("aggregate", "", about="two supersteps"),
]


def measure(tools, graphs, kernel, options):
    """Medians over the rounds: (seconds of pregel, seconds of the reference or None)."""
    text, pairs = (graphs.weighted_text, graphs.triples) if kernel.weighted else (graphs.text, graphs.pairs)
    ours, theirs = [], []
    for _ in range(options.rounds):
        sources = ["--sources", graphs.sources] if kernel.sources else []
        chosen = sources
        if kernel.one_source:
            chosen = ["--source", Path(graphs.sources).read_text(encoding="ascii").split()[0]]
        repeat = [] if kernel.sources else ["--repeat", options.repeat]
        direction = "--directed" if kernel.algorithm == "scc" else "--undirected"
        ours.append(tools.pregel(kernel.algorithm, ["--graph", text, direction, *kernel.options, *chosen, *repeat,
                                                    *(["--weighted"] if kernel.weighted else [])])["run_seconds"])
        if kernel.reference:
            repeat = ["--repeat", 1 if kernel.sources else options.repeat]
            theirs.append(tools.reference(kernel.reference[0], ["--graph", pairs, *kernel.reference[1:], *sources, *repeat],
                                          options.ranks)["seconds_median"])
    return median(ours), median(theirs) if theirs else None


def row_of(kernel, ours, theirs):
    work = f"`{kernel.algorithm}`" + (f", {kernel.work}" if kernel.work else "")
    if theirs is None:
        return [work, seconds_text(ours), f"none ({kernel.about})", ""]
    ratio = ours / theirs
    return [work, seconds_text(ours), f"{seconds_text(theirs)} ({kernel.about})", f"{ratio:.{2 if ratio < 2 else 1}f}"]


def parse_options():
    parser = table_options(__doc__.splitlines()[0])
    parser.add_argument("--scale", type=int, default=20, help="of the Kronecker graph")
    parser.add_argument("--repeat", type=int, default=1, help="runs within a round, for works without sources")
    parser.add_argument("--sources", type=int, default=8, help="sources of bfs, sssp and bc")
    parser.add_argument("--only", nargs="+", choices=sorted({kernel.algorithm for kernel in KERNELS}), help="these only")
    return parser.parse_args()


def main():
    options = parse_options()
    tools = Tools(options.bin, options.launcher, options.ranks, options.work, options.limit)
    rows, failed = [], False
    try:
        about = circumstances(options)
        graphs = Graphs(tools, options.scale, options.sources, options.ranks)
    except RunFailed as error:
        print(f"kernel_table: error: {error}", file=sys.stderr)
        return 1
    for kernel in KERNELS:
        if options.only and kernel.algorithm not in options.only:
            continue
        print(f"measuring {kernel.algorithm} ...", file=sys.stderr, flush=True)
        try:
            rows.append(row_of(kernel, *measure(tools, graphs, kernel, options)))
        except RunFailed as error:
            failed = True
            rows.append([f"`{kernel.algorithm}`", "failed", str(error), ""])
    table = (f"kron:scale={options.scale},degree=16; {options.ranks} ranks against {options.ranks} threads; medians of "
             f"{options.rounds} rounds; {about['processor']}; load average at the start {about['load_average']:.1f}\n\n"
             + markdown_table(["algorithm", "pregel", "shared-memory program", "pregel / that"], rows) + "\n")
    print(table)
    write_atomically(Path(options.results) / "table.md", table)
    if not options.keep:
        graphs.remove()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
