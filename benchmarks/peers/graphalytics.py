"""The six kernels of LDBC Graphalytics with default options, against libgrape-lite on the same MPI.

A ratio is Superstep's time over libgrape-lite's: below 1, Superstep is faster. Both run one thread per rank. "Kernel" excludes loading,
and "whole job" is from the edge list to the result file. libgrape-lite runs with --opt, and each ratio is against its best partitioner.
Exit code 1 if the results differ.
"""

import argparse
import os
import re
import time
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from statistics import geometric_mean

import numpy as np
import pandas as pd
from runner.benchmark import ROUNDS, Benchmark, Option, absolute, positive
from runner.launch import RunFailed, on_ranks, run, run_job
from runner.rounds import medians
from runner.tables import print_head, print_row

from peers.graphs import GRAPHS, Graph, prepared_graphs

# Name: our arguments, and libgrape-lite's.
KERNELS = {
    "pagerank": ("--iterations 20", "--pr_mr 20"),
    "bfs": ("--source {source}", "--bfs_source {source}"),
    "sssp": ("--weighted --source {source}", "--sssp_source {source}"),
    "wcc": ("", ""),
    "cdlp": ("--iterations 10", "--cdlp_mr 10"),
    "lcc": ("", ""),
}
# The value `default` is not the default, but libgrape-lite's choice for each kernel.
PARTITIONERS = ("", "--partitioner_type default --idxer_type default", "--partitioner_type hash")
# libgrape-lite has a thread that polls MPI, which must yield to the one that computes. Superstep asks for huge pages itself.
PEER_ENVIRONMENT = {"OMPI_MCA_mpi_yield_when_idle": "1", "GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
PHASES = ("kernel", "whole job")


def edges_for(graph: Graph, kernel: str) -> Path:
    return graph.weighted_edges if kernel == "sssp" else graph.edges


def our_seconds(options: argparse.Namespace, graph: Graph, kernel: str) -> dict[str, float]:
    arguments = KERNELS[kernel][0].format(source=graph.source).split()
    start = time.perf_counter()
    metrics = run_job(options, options.ranks, "pregel", kernel, *arguments, "--graph", edges_for(graph, kernel), "--undirected",
                      "--threads", 1, "--output", options.work / "ours.txt")
    return {"kernel": metrics["run_seconds"], "whole job": time.perf_counter() - start}


def peer_seconds(options: argparse.Namespace, graph: Graph, kernel: str, partitioner: str) -> dict[str, float]:
    arguments = KERNELS[kernel][1].format(source=graph.source).split()
    command = [*on_ranks(options, options.ranks), options.grape, "--application", kernel, *arguments, *partitioner.split(),
               "--opt", "--nodirected", "--app_concurrency", 1, "--logtostderr", "--out_prefix", options.work,
               "--efile", edges_for(graph, kernel), "--edge_num", graph.matrix.nnz,
               "--vfile", options.work / "vertices.txt", "--vertex_num", graph.matrix.shape[0]]
    start = time.perf_counter()
    log = run(options, command, env={**os.environ, **PEER_ENVIRONMENT}).stderr
    seconds = time.perf_counter() - start
    found = re.search(r"run algorithm: (\S+) sec", log)
    if not found:
        raise RunFailed(f"{options.grape} reported no time; --grape must name libgrape-lite's run_app")
    if not results_agree(options, kernel):
        raise RunFailed(f"the results of {kernel} on {graph.name} differ")
    return {"kernel": float(found[1]), "whole job": seconds}


def values_by_vertex(files: Iterable[Path]) -> np.ndarray:
    rows = pd.concat(pd.read_csv(file, sep=" ", header=None, dtype=float) for file in files)
    return np.asarray(rows.sort_values(0)[1])


def results_agree(options: argparse.Namespace, kernel: str) -> bool:
    """Compares the last result of each program."""
    ours = values_by_vertex([options.work / "ours.txt"])
    theirs = values_by_vertex(options.work.glob("result_frag_*"))
    if kernel == "wcc":
        ours, theirs = pd.factorize(ours)[0], pd.factorize(theirs)[0]
    tolerance = 1e-9 if kernel in ("pagerank", "lcc") else 0
    return len(ours) == len(theirs) and bool(np.allclose(ours, theirs, rtol=tolerance, atol=0))


def compare(options: argparse.Namespace) -> None:
    print_head("graph", "algorithm", *(f"peer's {phase}, ms" for phase in PHASES), *PHASES)
    ratios = []
    for graph in prepared_graphs(options):
        np.savetxt(options.work / "vertices.txt", np.arange(graph.matrix.shape[0]), "%d")
        for kernel in KERNELS:
            peers = [partial(peer_seconds, options, graph, kernel, partitioner) for partitioner in PARTITIONERS]
            ours, *theirs = medians(options.rounds, [partial(our_seconds, options, graph, kernel), *peers])
            best = {phase: min(seconds[phase] for seconds in theirs) for phase in PHASES}
            ratios.append([ours[phase] / best[phase] for phase in PHASES])
            print_row(graph.name, kernel, *(f"{best[phase] * 1000:.1f}" for phase in PHASES), *(f"{ratio:.3f}" for ratio in ratios[-1]))
    print()
    for phase, column in zip(PHASES, zip(*ratios, strict=True), strict=True):
        print(f"{phase}: geometric mean {geometric_mean(column):.2f}, worst {max(column):.2f}")


BENCHMARK = Benchmark(__doc__, compare, "pregel graphgen", [
    GRAPHS,
    Option("--grape", None, "libgrape-lite's program run_app", type=absolute, required=True),
    Option("--ranks", 2, "of both programs", type=positive),
    ROUNDS,
])
