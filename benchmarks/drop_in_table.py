"""How many times faster MPI's collectives are with the drop-in."""

import os
from statistics import median

from runner.benchmark import ROUNDS, Benchmark
from runner.launch import RunFailed, on_ranks, program, run, virtual_hosts
from runner.tables import print_head, print_row, size_text

K, M = 1 << 10, 1 << 20
SIZES = [16, 64, 256, K, 4 * K, 16 * K, 64 * K, 256 * K, 512 * K, M, 2 * M, 4 * M, 16 * M, 64 * M]
FUNCTIONS = {"allreduce": "all-reduce", "reducescatter": "reduce-scatter", "allgather": "all-gather", "broadcast": "broadcast"}


def speedups(options, launcher, sizes, op="allreduce", seconds=0.25, turn=0.0005):
    """For each size the median over the runs of drop_in_turns, whose arguments these are."""
    library = options.bin.parent / "lib/libsuperstep_allreduce.so"
    if not library.exists():  # the loader would only warn
        raise RunFailed(f"{library.name} is not built in {library.parent}")
    command = [*launcher, "env", f"LD_PRELOAD={library}", program(options, "drop_in_turns"), op, seconds, turn, *sizes]
    runs = [run(options, command).stdout.splitlines() for _ in range(options.rounds)]
    return [median(float(line.split()[3]) for line in lines) for lines in zip(*runs)]


def print_table(sizes, columns):
    print_head("bytes", *columns)
    for size, *figures in zip(sizes, *columns.values()):
        print_row(size_text(size), *(f"{figure:.2f}" for figure in figures))


def layouts(options):
    """A core for each rank, where MPI waits by spinning, is what mpirun does by itself."""
    return {"2 ranks, a core each": ["mpirun", "-n", "2"], "2 ranks that yield": on_ranks(options, 2),
            "4 ranks that yield": on_ranks(options, 4)}


def node(options):
    print_table(SIZES, {name: speedups(options, launcher, SIZES) for name, launcher in layouts(options).items()})


def hosts(options):
    sizes = [16, K, 64 * K, M]
    with virtual_hosts("2gbit") as launcher:
        print_table(sizes, {name: speedups(options, launcher, sizes, op, seconds=0.5, turn=0.005) for op, name in FUNCTIONS.items()})


def prepare(_options):
    os.environ.setdefault("OMPI_MCA_pml", "ob1")


BENCHMARK = Benchmark(__doc__, {
    node: "MPI_Allreduce on 2 and 4 ranks of this machine",
    hosts: "all four on 4 virtual hosts (root, Open MPI 4)",
}, "superstep_allreduce drop_in_turns", [ROUNDS], defaults={"limit": 600}, prepare=prepare)

if __name__ == "__main__":
    BENCHMARK.main()
