"""How many times faster MPI's collectives are with the drop-in; started by run_drop_in.sh, which lists the tables."""

import argparse
import contextlib
import os
import pathlib
import shlex
import subprocess
import sys
from statistics import median

from tables import print_head, print_row, virtual_hosts

REPOSITORY = pathlib.Path(__file__).resolve().parents[1]
K, M = 1 << 10, 1 << 20
SIZES = [16, 64, 256, K, 4 * K, 16 * K, 64 * K, 256 * K, 512 * K, M, 2 * M, 4 * M, 16 * M, 64 * M]
FEWER_SIZES = [16, K, 16 * K, 64 * K, 256 * K, M, 4 * M, 16 * M]
FUNCTIONS = {"allreduce": "all-reduce", "reducescatter": "reduce-scatter", "allgather": "all-gather", "broadcast": "broadcast"}


def speedups(options, launcher, sizes, op="allreduce", seconds=0.25, turn=0.0005, variables=()):
    """For each size the median over the runs of drop_in_turns, whose arguments these are."""
    command = [*launcher, "env", f"LD_PRELOAD={options.build}/lib/libsuperstep_allreduce.so", *variables,
               options.build / "bin/drop_in_turns", op, *map(str, (seconds, turn, *sizes))]
    runs = [subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=600).stdout.splitlines()
            for _ in range(options.runs)]
    return [median(float(line.split()[3]) for line in lines) for lines in zip(*runs)]


def name_of_size(size):
    return f"{size // M} MiB" if size >= M else f"{size // K} KiB" if size >= K else f"{size} B"


def print_table(sizes, columns):
    print_head("bytes", *columns)
    for size, *figures in zip(sizes, *columns.values()):
        print_row(name_of_size(size), *(f"{figure:.2f}" for figure in figures))


def on_ranks(options, ranks):
    return [*options.launcher, "-n", str(ranks)]


def layouts(options):
    """A core for each rank, where MPI waits by spinning, is what mpirun does by itself."""
    return {"2 ranks, a core each": ["mpirun", "-n", "2"], "2 ranks that yield": on_ranks(options, 2),
            "4 ranks that yield": on_ranks(options, 4)}


def node(options):
    print_table(SIZES, {name: speedups(options, launcher, SIZES) for name, launcher in layouts(options).items()})


@contextlib.contextmanager
def busy_job():
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in os.sched_getaffinity(0)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def busy(options):
    with busy_job():
        print_table(FEWER_SIZES, {name: speedups(options, launcher, FEWER_SIZES, seconds=0.6, turn=0.015)
                                  for name, launcher in layouts(options).items()})


def others(options):
    columns = {}
    for op, heading in (("reducescatter", "reduce-scatter, {ranks} ranks"), ("allgather", "all-gather, {ranks} ranks"),
                        ("broadcast", "broadcast, {ranks} ranks")):
        for ranks in 2, 4:
            columns[heading.format(ranks=ranks)] = speedups(options, on_ranks(options, ranks), FEWER_SIZES, op)
    print_table(FEWER_SIZES, columns)


def hosts(options):
    sizes = [16, K, 64 * K, M]
    with virtual_hosts("2gbit") as launcher:
        print_table(sizes, {name: speedups(options, launcher, sizes, op, seconds=0.5, turn=0.005) for op, name in FUNCTIONS.items()})


def openmpi(options):
    ompi_info = options.openmpi / "bin/ompi_info" if options.openmpi else "ompi_info"
    known = subprocess.run([ompi_info], check=True, capture_output=True, text=True).stdout
    settings = {}
    for component in "tuned", "han", "sm", "xhc":
        if f"MCA coll: {component} " in known:
            settings[component] = [f"OMPI_MCA_coll_{component}_priority=100"]
        else:
            print(f"This Open MPI has no component {component}.", file=sys.stderr)
    own_launcher = options.openmpi and (options.openmpi / "bin/mpirun").exists()  # a build without PRRTE has none
    launcher = [options.openmpi / "bin/mpirun" if own_launcher else "mpirun", "-n", "2"]
    if "xhc" in settings and not os.path.exists("/dev/xpmem"):  # it crashes on vectors that it does not copy
        settings["xhc"].append(f"OMPI_MCA_coll_xhc_cico_max={max(FEWER_SIZES)}")
    print_table(FEWER_SIZES, {name: speedups(options, launcher, FEWER_SIZES, variables=words) for name, words in settings.items()})


def mpich(options):
    algorithm = "MPIR_CVAR_ALLREDUCE_POSIX_INTRA_ALGORITHM"
    cells = [f"MPIR_CVAR_{part}_INTRANODE_BUFFER_TOTAL_SIZE={M}" for part in ("REDUCE", "BCAST")]
    settings = {"messages": [f"{algorithm}=mpir"], "release_gather": [f"{algorithm}=release_gather"],
                "release_gather, buffers of 1 MiB": [f"{algorithm}=release_gather", *cells]}
    launcher = [options.mpich / "bin/mpiexec", "-bind-to", "core", "-n", "2"]
    print_table(FEWER_SIZES, {name: speedups(options, launcher, FEWER_SIZES, variables=words) for name, words in settings.items()})


TABLES = {table.__name__: table for table in (node, busy, others, hosts, openmpi, mpich)}


def build(options):
    of_mpi = [f"-DMPI_CXX_COMPILER={options.openmpi}/bin/mpicxx"] if options.openmpi else []
    if options.table == "mpich":
        os.environ.setdefault("MPICH_CXX", "c++")
        of_mpi = [f"-DMPI_CXX_COMPILER={options.mpich}/bin/mpicxx", f"-DMPIEXEC_EXECUTABLE={options.mpich}/bin/mpiexec"]
    for words in (["--preset", "native", "-B", options.build, *of_mpi],
                  ["--build", options.build, "--target", "superstep_allreduce", "drop_in_turns"]):
        subprocess.run(["cmake", *words], cwd=REPOSITORY, check=True, stdout=sys.stderr)


def main():
    parser = argparse.ArgumentParser(prog="run_drop_in.sh", description=__doc__)
    parser.add_argument("table", choices=TABLES)
    parser.add_argument("--launcher", type=shlex.split, required=True)
    parser.add_argument("--build", type=pathlib.Path)
    parser.add_argument("--skip-build", action="store_true")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--mpich", type=pathlib.Path, default=os.environ.get("MPICH_ROOT"))
    parser.add_argument("--openmpi", type=pathlib.Path)
    options = parser.parse_args()
    if options.table == "mpich" and not (options.mpich and (options.mpich / "bin/mpichversion").exists()):
        parser.error("mpich: name the prefix of an MPICH by --mpich or MPICH_ROOT")
    if options.openmpi and not (options.table == "openmpi" and (options.openmpi / "bin/ompi_info").exists()):
        parser.error("--openmpi is the prefix of an Open MPI, for the table openmpi")
    directory = "native-mpich" if options.table == "mpich" else "native-openmpi" if options.openmpi else "native"
    options.build = (options.build or REPOSITORY / "build" / directory).resolve()
    if not options.skip_build:
        build(options)
    os.environ.setdefault("OMPI_MCA_pml", "ob1")
    TABLES[options.table](options)


if __name__ == "__main__":
    main()
