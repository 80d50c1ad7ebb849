"""The six kernels of LDBC Graphalytics with default options, against libgrape-lite, on ranks of one thread that talk TCP.

A ratio is Superstep's figure over the peer's: the algorithm alone by each program's clock, the whole job from a text file to the
results, and the peak memory of the largest process. The peer is also given the list of vertices, and each of its figures is the best
of three set-ups. Graphs are undirected. Needs Open MPI, the same for both programs. Exit code 1 if two answers differ.
"""

import argparse
import json
import re
import shutil
from functools import partial
from pathlib import Path
from statistics import geometric_mean
from typing import Any

import numpy as np
import pandas as pd
from runner.benchmark import ROUNDS, Benchmark, Option, absolute, positive
from runner.costs import costs
from runner.launch import RunFailed, program
from runner.rounds import medians
from runner.tables import print_head, print_row

from peers.graphs import GRAPHS, Graph, prepared_graphs

FIGURES = ("algorithm", "seconds", "mb")
# The options of Superstep and of the peer.
KERNELS = {
    "pagerank": ("--iterations 20", "--pr_mr 20"),
    "bfs": ("--source {source}", "--bfs_source {source}"),
    "sssp": ("--weighted --source {source}", "--sssp_source {source}"),
    "wcc": ("", ""),
    "cdlp": ("--iterations 10", "--cdlp_mr 10"),
    "lcc": ("", ""),
}
# The peer has a thread that polls, so it needs an MPI that yields. Without `osc rdma`, Superstep would use shared memory.
OVER_TCP = "mpirun --mca mpi_yield_when_idle 1 --mca pml ob1 --mca btl self,tcp --mca btl_tcp_if_include lo --mca osc rdma"
BOUND_WITH_HUGE_PAGES = "--bind-to hwthread -x GLIBC_TUNABLES=glibc.malloc.hugetlb=1"
# The options of mpirun and of the peer.
SETUPS = [("--bind-to none", ""),
          (BOUND_WITH_HUGE_PAGES, "--partitioner_type default --idxer_type default"),
          (BOUND_WITH_HUGE_PAGES, "--partitioner_type hash")]


def launched(options: argparse.Namespace, placement: str, command: list[object]) -> dict[str, Any]:
    """The costs of a job that writes into the folder `results`, and the value of each vertex."""
    folder = options.work / "results"
    folder.mkdir()
    found = costs(options, [*options.launcher, "-n", options.ranks, *placement.split(), *command])
    rows = pd.concat([pd.read_csv(file, sep=" ", header=None, dtype=float) for file in folder.iterdir()])
    shutil.rmtree(folder)
    return {**found, "values": rows.sort_values(0)[1].to_numpy()}


def edges_for(graph: Graph, kernel: str) -> Path:
    return graph.weighted_edges if kernel == "sssp" else graph.edges


def superstep(options: argparse.Namespace, graph: Graph, kernel: str) -> dict[str, Any]:
    metrics = options.work / "metrics.json"
    found = launched(options, "--bind-to none", [
        program(options, "pregel"), kernel, *KERNELS[kernel][0].format(source=graph.source).split(), "--graph", edges_for(graph, kernel),
        "--undirected", "--threads", 1, "--quiet", "--metrics", metrics, "--output", options.work / "results/all.txt"])
    return {**found, "algorithm": json.loads(metrics.read_text(encoding="utf-8"))["run_seconds"]}


def libgrape(options: argparse.Namespace, graph: Graph, kernel: str, placement: str, layout: str) -> dict[str, Any]:
    found = launched(options, placement, [
        options.run_app, "--application", kernel, *KERNELS[kernel][1].format(source=graph.source).split(), *layout.split(), "--opt",
        "--nodirected", "--efile", edges_for(graph, kernel), "--vfile", options.work / "vertices.txt", "--vertex_num", graph.matrix.shape[0],
        "--edge_num", graph.matrix.nnz, "--app_concurrency", 1, "--out_prefix", options.work / "results", "--logtostderr"])
    return {**found, "algorithm": float(re.findall(r" - run algorithm: (\S+) sec", found["messages"])[0])}


def agree(kernel: str, ours: np.ndarray, theirs: np.ndarray) -> bool:
    if kernel == "wcc":
        return np.array_equal(pd.factorize(ours)[0], pd.factorize(theirs)[0])
    return bool(np.allclose(ours, theirs, rtol=1e-9, atol=0))


def compare(options: argparse.Namespace) -> None:
    print_head("graph", "kernel", "peer's ms", "algorithm", "whole job", "memory")
    rows: dict[str, list[list[float]]] = {}
    for graph in prepared_graphs(options):
        np.savetxt(options.work / "vertices.txt", np.arange(graph.matrix.shape[0]), fmt="%d")
        for kernel in KERNELS:
            ours, *theirs = medians(options.rounds, [partial(superstep, options, graph, kernel),
                                                     *(partial(libgrape, options, graph, kernel, *setup) for setup in SETUPS)])
            if not all(agree(kernel, ours["values"], found["values"]) for found in theirs):
                raise RunFailed(f"{kernel} on {graph.name}: the answers differ")
            best = {figure: min(found[figure] for found in theirs) for figure in FIGURES}
            ratios = [ours[figure] / best[figure] for figure in FIGURES]
            rows.setdefault(f"`{kernel}`", []).append(ratios)
            print_row(graph.name, f"`{kernel}`", f"{best['algorithm'] * 1000:.1f}", *(f"{ratio:.2f}" for ratio in ratios))
    print()
    print_head("kernel", "algorithm: geometric mean (worst)", "whole job", "memory")
    rows["all"] = [ratios for cells in rows.values() for ratios in cells]
    for title, cells in rows.items():
        print_row(title, *(f"{geometric_mean(column):.2f} ({max(column):.2f})" for column in zip(*cells, strict=True)))


BENCHMARK = Benchmark(__doc__, compare, "pregel graphgen", [
    GRAPHS,
    Option("--run-app", None, "the path of libgrape-lite's run_app", type=absolute, required=True),
    Option("--ranks", 2, "of both programs", type=positive),
    ROUNDS,
], defaults={"launcher": OVER_TCP})
