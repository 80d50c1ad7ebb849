"""How many times faster MPI's collectives are with the drop-in.

For another MPI, --preset NAME builds in build/NAME-mpich or build/NAME-openmpi. Open MPI has xhc from version 6 on. Debian 12's
MPICH leaves shared memory to UCX and ignores release_gather; conda-forge's has it.
"""

import contextlib
import os
import sys
from statistics import median

from runner.benchmark import ROUNDS, Benchmark, Option, UsageError, absolute
from runner.launch import RunFailed, on_ranks, program, run, shell, started, virtual_hosts
from runner.tables import print_head, print_row, size_text
from scaling.jobs import REPOSITORY

K, M = 1 << 10, 1 << 20
SIZES = [16, 64, 256, K, 4 * K, 16 * K, 64 * K, 256 * K, 512 * K, M, 2 * M, 4 * M, 16 * M, 64 * M]
FEWER_SIZES = [16, K, 16 * K, 64 * K, 256 * K, M, 4 * M, 16 * M]
FUNCTIONS = {"allreduce": "all-reduce", "reducescatter": "reduce-scatter", "allgather": "all-gather", "broadcast": "broadcast"}


def speedups(options, launcher, sizes, op="allreduce", seconds=0.25, turn=0.0005, variables=()):
    """For each size the median over the runs of drop_in_turns, whose arguments these are."""
    command = [*launcher, "env", f"LD_PRELOAD={options.build}/lib/libsuperstep_allreduce.so", *variables,
               program(options, "drop_in_turns"), op, seconds, turn, *sizes]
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


def busy(options):
    with contextlib.ExitStack() as loops:
        for _ in os.sched_getaffinity(0):
            loops.enter_context(started(["sh", "-c", "while :; do :; done"]))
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
    known = run(options, [ompi_info]).stdout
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


def build(options):
    of_mpi = [f"-DMPI_CXX_COMPILER={options.openmpi}/bin/mpicxx"] if options.openmpi else []
    if options.study == "mpich":
        os.environ.setdefault("MPICH_CXX", "c++")
        of_mpi = [f"-DMPI_CXX_COMPILER={options.mpich}/bin/mpicxx", f"-DMPIEXEC_EXECUTABLE={options.mpich}/bin/mpiexec"]
    shell("cmake", "--preset", options.preset, "-B", options.build, *of_mpi)
    shell("cmake", "--build", options.build, "--target", "superstep_allreduce", "drop_in_turns")


def prepare(options):
    if options.study == "mpich" and not (options.mpich and (options.mpich / "bin/mpichversion").exists()):
        raise UsageError("mpich: name the prefix of an MPICH by --mpich or MPICH_ROOT")
    if options.openmpi and not (options.study == "openmpi" and (options.openmpi / "bin/ompi_info").exists()):
        raise UsageError("--openmpi is the prefix of an Open MPI, for the table openmpi")
    if options.preset and not options.build and (options.study == "mpich" or options.openmpi):
        options.build = REPOSITORY / f"build/{options.preset}-{options.study}"
    options.build = options.build or options.bin.parent
    options.bin = options.build / "bin"
    if options.builds:
        build(options)
    if not (options.build / "lib/libsuperstep_allreduce.so").exists():  # the loader would only warn
        raise RunFailed(f"libsuperstep_allreduce.so is not built in {options.build}/lib")
    os.environ.setdefault("OMPI_MCA_pml", "ob1")


BENCHMARK = Benchmark(__doc__, {
    node: "MPI_Allreduce on 2 and 4 ranks of this machine",
    busy: "the same beside a job that keeps all cores busy",
    others: "MPI_Reduce_scatter_block, MPI_Allgather and MPI_Bcast",
    hosts: "all four on 4 virtual hosts (root, Open MPI 4)",
    openmpi: "MPI_Allreduce against each component for one node that Open MPI has",
    mpich: "MPI_Allreduce against release_gather of MPICH",
}, "", [
    Option("--build", None, "the build directory, instead of that of --bin or --preset", type=absolute),
    Option("--mpich", os.environ.get("MPICH_ROOT"), "prefix of an MPICH, or $MPICH_ROOT", type=absolute),
    Option("--openmpi", None, "prefix of another Open MPI", type=absolute),
    ROUNDS,
], defaults={"limit": 600}, prepare=prepare)

if __name__ == "__main__":
    BENCHMARK.main()
