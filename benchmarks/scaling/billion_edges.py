#!/usr/bin/env python3
"""A whole PageRank job on a billion edges under a memory limit, against the same job in memory.

Needs Arrow and pyarrow, as in the conda-forge environment, about 20 GB of memory and 40 GB of disk.
"""

import argparse
import filecmp
import os
import pathlib
import sys

import numpy as np
import pyarrow as pa
from pyarrow import feather

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from runner.benchmark import Benchmark, Option
from runner.costs import costs
from runner.launch import program
from runner.tables import print_head, print_row

PARTS = 100


def write_edges(vertices: int, edges: int) -> None:
    """Skewed degrees on scattered ids below `vertices`; the last part has small components of as many further ids."""
    os.mkdir("edges")
    draw = np.random.default_rng(1)
    scattered = np.concatenate([[0], 1 + draw.permutation(vertices - 1)]).astype(np.uint32)
    for part in range(PARTS):
        if part < PARTS - 1:
            shares = draw.random((2, edges // PARTS))
            ends = scattered[(shares * shares * shares * vertices).astype(np.uint32)]
        else:
            groups = draw.integers(vertices // 64, size=edges // PARTS)
            ends = (vertices + 16 * groups + draw.integers(16, size=(2, len(groups)))).astype(np.uint32)
        feather.write_feather(pa.table({"source": ends[0], "target": ends[1]}), f"edges/{part:03}.arrow", compression="uncompressed")


def compare_limits(options: argparse.Namespace) -> int:
    write_edges(options.vertices, options.edges)
    print_head("memory limit", "seconds", "peak (GB)")
    for limit, output in ("off", "in_memory.csv"), (options.memory_limit, "limited.csv"):
        found = costs(options, [program(options, "pregel"), "pagerank", "--iterations", 10, "--graph", "edges", "--output", output,
                                "--memory-limit", limit, "--quiet"])
        print_row(limit, f"{found['seconds']:.0f}", f"{found['mb'] / 1000:.2f}")
    is_same = filecmp.cmp("in_memory.csv", "limited.csv", shallow=False)
    print(f"\n{'yes' if is_same else 'NO '}  the results have the same bytes")
    return 0 if is_same else 1


BENCHMARK = Benchmark(__doc__, compare_limits, "pregel", [
    Option("--vertices", 2**24, "of the skewed part of the graph"),
    Option("--edges", 10**9, "of the graph"),
    Option("--memory-limit", "4G", "of the second job"),
], in_scratch=True)

if __name__ == "__main__":
    BENCHMARK.main()
