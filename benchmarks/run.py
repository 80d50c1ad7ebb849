#!/usr/bin/env python3
"""Runs a benchmark, by default on the programs in build/release/bin, without building.

  benchmarks/run.py --list
  benchmarks/run.py NAME --help
  benchmarks/run.py NAME [STUDY] [OPTIONS]
"""

import importlib
import os
import sys

from scaling.jobs import BIN, REPOSITORY

# Name: the module that defines BENCHMARK, or a script that gets the arguments; and what it measures.
REGISTRY = {
    "whole-jobs": ("whole_jobs.studies", "exported tables to result tables, against DuckDB with SciPy and against GraphX"),
    "peers": ("peers.shared_memory", "nine kernels on your graphs, against GAP, NetworKit and SciPy"),
    "algorithms": ("peers.every_algorithm", "every algorithm by command and from Python, against NetworKit and igraph"),
    "distributed": ("peers.distributed", "the six kernels of Graphalytics over TCP, against libgrape-lite"),
    "own-programs": ("own_programs", "users' programs for shortest paths, against the built-in kernel"),
    "python-programs": ("python_programs", "users' programs in Python, against the built-in algorithms and SciPy"),
    "joins": ("joins", "joins and totals of results, against DuckDB"),
    "rank-memory": ("scaling.rank_memory", "memory and traffic per rank, against the estimate of --dry-run"),
    "memory-sweep": ("memory_sweep", "every algorithm under a half and a quarter of its peak, and the estimate of that peak"),
    "growth": ("growth", "processor time and memory at ten times the rows, columns, parts, sources, steps and list values"),
    "recovery": ("recovery_table", "the time of a recovery in place"),
    "python": ("python_table", "the NetworkX backend, against NetworkX"),
    "billion": ("scaling.billion_edges", "PageRank on a billion edges, with and without a memory limit"),
    "scaling": ("scaling/scaling_study.py", "strong and weak scaling"),
    "platforms": ("scaling.platforms", "scaling of PageRank, BFS and the ring on real ranks, virtual and simulated hosts"),
    "simulated": ("scaling.simulated", "studies on simulated clusters"),
    "graph-hosts": ("scaling.graph_hosts", "speed-up of five graph kernels on simulated hosts"),
    "job-hosts": ("whole_jobs.hosts", "each phase of whole jobs on simulated hosts, against the limits of links and cores"),
    "ring": ("ring", "the default all-reduce and the chunked ring against MPI's, on one node and on virtual hosts"),
    "drop-in": ("drop_in_table", "MPI's collectives with and without the drop-in"),
    "training-hosts": ("training_hosts", "speed-up and quality of training on more hosts"),
    "sparse": ("sparse_learning", "writes the rows for `daily` and `training-hosts`"),
    "daily": ("daily_training", "one streamed pass over a long log, against Vowpal Wabbit"),
    "training-memory": ("training_memory", "every model under a half and a quarter of its peak, its estimate, and growth"),
    "linear": ("linear_models", "the time of linear models, against scikit-learn"),
    "pytorch": ("pytorch", "the PyTorch backend against Gloo; start it under mpirun"),
}


def run(name: str, arguments: list[str]) -> None:
    module, _ = REGISTRY[name]
    if module.endswith(".py"):
        os.execv(sys.executable, [sys.executable, str(REPOSITORY / "benchmarks" / module), *arguments])
    sys.path.append(str(BIN.resolve().parent / "python"))
    try:
        importlib.import_module(module).BENCHMARK.main(arguments, f"run.py {name}")
    except ImportError as error:
        sys.exit(f"run.py {name}: error: {sys.executable} cannot run it: {error}")


def main() -> None:
    first, *arguments = sys.argv[1:] or ["--help"]
    if first in REGISTRY:
        run(first, arguments)
    elif first == "--list":
        for name, (_, about) in REGISTRY.items():
            print(f"{name:16} {about}")
    elif first in ("-h", "--help"):
        print(__doc__)
    else:
        print(f"run.py: error: no benchmark '{first}' (see --list)", file=sys.stderr)
        sys.exit(2)


if __name__ == "__main__":
    main()
