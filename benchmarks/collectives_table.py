"""The collectives other than all-reduce beside MPI's, on this machine and (root, Open MPI 4) on 4 virtual hosts."""

from runner.benchmark import Benchmark
from runner.launch import metrics_of, on_ranks, program, virtual_hosts
from runner.tables import print_head, print_row, size_text

COLLECTIVES = ["reducescatter", "allgather", "broadcast", "alltoall"]
LINK = 200e6 / 8  # bytes a second


def measured(options, launcher, words):
    """ringbench's rows by size and algorithm."""
    command = [*launcher, program(options, "ringbench"), *words.split(), "--quiet"]
    sizes = {}
    for row in metrics_of(options, command, option="--json")["results"]:
        sizes.setdefault(row["bytes"], {})[row["algorithm"]] = row
    return sizes


def on_one_node(options):
    words = "--algorithms automatic,mpi --min 256 --max 16M --factor 16 --seconds 0.2"
    columns = {op: measured(options, on_ranks(options, 2), f"--op {op} {words}") for op in COLLECTIVES}
    print_head("bytes", *columns)
    for size in columns[COLLECTIVES[0]]:
        print_row(size_text(size), *(f"{column[size]['automatic']['times_mpi']:.2f}" for column in columns.values()))


def on_hosts(options):
    algorithms = ["automatic", "chunked_ring", "binomial_trees", "all_to_all", "mpi"]
    with virtual_hosts("200mbit") as launcher:
        print_head("collective", *algorithms)
        for op in COLLECTIVES:
            [rows] = measured(options, launcher, f"--op {op} --min 4M --max 4M --iterations 5 --warmup 0").values()
            print_row(op, *(f"{rows[name]['seconds_median']:.3f} s, {100 * rows[name]['busbw'] / LINK:.0f} %" for name in algorithms))


def print_tables(options):
    on_one_node(options)
    print()
    on_hosts(options)


BENCHMARK = Benchmark(__doc__, print_tables, "ringbench", defaults={"limit": 600})

if __name__ == "__main__":
    BENCHMARK.main()
