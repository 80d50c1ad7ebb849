"""The default all-reduce and the chunked ring, against MPI_Allreduce of the MPI that the programs were built with.

A cell has the time of each of the two over that of MPI, for sums of f32. ringbench alternates the algorithms within a run, and
checks their results. On one node, MPI has its own defaults. The virtual hosts need root; as they share the cores, MPI yields there.
"""

import argparse
from functools import partial

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import metrics_of, on_ranks, program, virtual_hosts
from runner.rounds import medians
from runner.tables import print_head, print_row, size_text

SIZES = (64 << 10, 1 << 20, 16 << 20)
OURS = ("automatic", "chunked_ring")
HOSTS = 4


def time_ratios(options: argparse.Namespace, launcher: list[object], size: int) -> dict[str, float]:
    command = [*launcher, program(options, "ringbench"), "--algorithms", ",".join([*OURS, "mpi"]), "--min", size, "--max", size,
               "--seconds", options.seconds]
    seconds = {row["algorithm"]: row["seconds_median"] for row in metrics_of(options, command, option="--json")["results"]}
    return {name: seconds[name] / seconds["mpi"] for name in OURS}


def print_setting(options: argparse.Namespace, setting: str, launcher: list[object]) -> None:
    results = medians(options.rounds, [partial(time_ratios, options, launcher, size) for size in SIZES])
    print_row(setting, *(" / ".join(f"{ratios[name]:.2f}" for name in OURS) for ratios in results))


def compare(options: argparse.Namespace) -> None:
    print_head("ranks", *map(size_text, SIZES))
    print_setting(options, "2 on one node", on_ranks(options, 2))
    for rate in options.rates:
        with virtual_hosts(f"{rate}gbit", HOSTS) as launcher:
            print_setting(options, f"{HOSTS} virtual hosts, {rate} Gbit/s", launcher)


BENCHMARK = Benchmark(__doc__, compare, "ringbench", [
    Option("--rates", [1, 10], "of the virtual hosts' links in Gbit/s; without any, only one node is measured", nargs="*", type=int),
    Option("--seconds", 1, "for each size in a run", type=float),
    ROUNDS,
], defaults={"launcher": "mpirun"})
