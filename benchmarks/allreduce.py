"""The all-reduce algorithms beside MPI's, in alternating runs. Writes tables, JSON and plots.

On this machine: 2 and 4 ranks, 8 bytes to 64 MiB. On a virtual cluster (root and Open MPI 4): 2, 4 and 8 hosts at
200 Mbit/s, 8 MiB. Exit code 1 when a budget is missed, a result is wrong or a run fails.
"""

import os
from argparse import Namespace

import allreduce_table
from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import on_ranks, program, run, shell, virtual_hosts
from scaling.jobs import REPOSITORY

RATE = "200mbit"


def ringbench(options: Namespace, name: str, launcher: list[object], *words: object) -> None:
    print(f"== {name}", flush=True)
    json, csv, text = (options.results / f"{name}.{ending}" for ending in ("json", "csv", "txt"))
    json.unlink(missing_ok=True)
    output = run(options, [*launcher, program(options, "ringbench"), *words, "--json", json, "--csv", csv]).stdout
    print(output, end="")
    text.write_text(output, encoding="utf-8")


def measure(options: Namespace) -> int:
    options.results.mkdir(parents=True, exist_ok=True)
    os.environ.setdefault("OMPI_MCA_pml", "ob1")
    flavour = run(options, ["bash", "-c", 'source scripts/lib/mpi_env.sh; printf %s "$mpi_flavour"'], cwd=REPOSITORY).stdout
    compare = ["--compare-mpi"] if flavour.startswith("openmpi") else []
    if not options.cluster_only:
        for ranks in 2, 4:
            ringbench(options, f"node-{ranks}", on_ranks(options, ranks), *compare, "--seconds", options.seconds)

    if not options.node_only and os.geteuid() == 0 and flavour == "openmpi4":
        with virtual_hosts(RATE, 8) as launcher:
            for hosts in 2, 4, 8:
                ringbench(options, f"cluster-{hosts}", [*launcher, "--hosts", hosts], *compare, "--min", "8M", "--max", "8M",
                          "--iterations", options.rounds, "--warmup", 1)
    elif not options.node_only:
        print("== SKIPPED: the virtual cluster, which needs root and Open MPI 4")
        for earlier in options.results.glob("cluster-*.json"):
            earlier.unlink()

    plotter = run(options, ["bash", "-c", "source scripts/lib/common.sh; python_with matplotlib"], (0, 1), cwd=REPOSITORY).stdout
    if plotter:
        shell(plotter.strip(), "scripts/plots/allreduce.py", "--results", options.results, "--rate", RATE)
    else:
        print("== SKIPPED: plots, which need python3-matplotlib")
    return allreduce_table.print_tables(options)


BENCHMARK = Benchmark(__doc__, measure, "ringbench", [
    Option("--node-only", False, "leave out the virtual cluster", action="store_true"),
    Option("--cluster-only", False, "measure only the virtual cluster", action="store_true"),
    Option("--seconds", 2, "for each size on one node; the cluster uses --rounds", type=float),
    Option("--results", REPOSITORY / "results/allreduce", "directory for the results", type=absolute),
    ROUNDS,
], defaults={"rounds": 5, "rate": allreduce_table.bytes_per_second(RATE)})
