"""Whole jobs from CSV to a folder of CSV on simulated hosts, and how far each phase is from what links and cores allow.

For each phase, `work` is its time on one host divided by the number of hosts, and `wire` is the time that the bytes of the busiest
rank need on its link. The `remainder` is work that one host does not have, imbalance and waiting.

The tables are those of `run.py whole-jobs tables`. Needs DuckDB, SimGrid, and `--preset simulated` the first time. Exit code 1 if the
rows of a result depend on the number of hosts.
"""

import argparse
import shutil
from functools import partial
from pathlib import Path
from typing import Any

from runner.benchmark import ROUNDS, Benchmark, Option, absolute, positive
from runner.launch import RunFailed, metrics_of
from runner.rounds import alternate, median_of
from runner.tables import print_head, print_row
from scaling.simulated import simulated

from whole_jobs.exports import EXPORTS, connect
from whole_jobs.studies import ITERATIONS, folder_of

GIGABITS = 2.5  # one core's share of a node with 40 cores and 100 Gbit/s


def measure(options: argparse.Namespace, name: str, edges: Path, hosts: int) -> dict[str, Any]:
    algorithm, result = EXPORTS[name].algorithm, options.work / "result.csv"
    metrics = metrics_of(options, [*simulated(hosts, "--rate", f"{GIGABITS}gbit", "--latency", "5us"), "pregel", algorithm,
                                   *(["--iterations", ITERATIONS] if algorithm == "pagerank" else []),
                                   "--graph", edges, "--threads", 1, "--quiet", "--output", f"{result}/"])
    with connect() as database:
        digest = database.sql(f"select count(*), sum(hash(t)) from read_csv('{result}/*.csv', all_varchar = true) t").fetchone()
    shutil.rmtree(result)
    return {"phases": {phase["name"]: phase for phase in metrics["phases"]}, "digest": digest}


def print_table(options: argparse.Namespace) -> None:
    print_head("table", "phase", "seconds on 1 host", f"on {options.hosts} hosts", "work", "wire", "remainder")
    edges = options.work / "edges.csv"
    for name in options.only:
        with connect() as database:
            database.sql(f"copy (select source, target from '{folder_of(options, name)}/*.parquet') to '{edges}'")
        results = alternate(options.rounds, [partial(measure, options, name, edges, hosts) for hosts in (1, options.hosts)])
        if len({result["digest"] for rounds in results for result in rounds}) != 1:
            raise RunFailed(f"the results for {name} differ")
        one, many = (median_of(rounds)["phases"] for rounds in results)
        rows = {}
        for phase, costs in many.items():
            alone, wire = one.get(phase, {"seconds": 0})["seconds"], 8 * costs["bytes_sent"] / (GIGABITS * 1e9)
            rows[phase] = [alone, costs["seconds"], alone / options.hosts, wire, costs["seconds"] - alone / options.hosts - wire]
        rows["all"] = [sum(column) for column in zip(*rows.values(), strict=True)]
        for phase, seconds in rows.items():
            print_row(name, phase, *(f"{figure:.2f}" for figure in seconds))


BENCHMARK = Benchmark(__doc__, print_table, "pregel", [
    Option("directory", None, "of the tables", type=absolute),
    Option("--only", list(EXPORTS), "these tables only", nargs="+", choices=EXPORTS),
    Option("--hosts", 16, "to compare with one", type=positive),
    ROUNDS,
])
