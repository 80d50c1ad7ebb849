"""libsuperstep_allreduce.so, preloaded into programs in C, Fortran and Python, on one node and on virtual hosts."""

import collections
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest

from superstep_cli import BIN, REPOSITORY, CliTest, main, read_json

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "ringbench"))
from virtual_cluster_test import cluster, why_not  # noqa: E402

LIBRARY = BIN.parent / "lib/libsuperstep_allreduce.so"
PROGRAM = BIN.parent / "tests/bin/plain_mpi_program"
PRELOAD = [shutil.which("env"), f"LD_PRELOAD={LIBRARY} {os.environ.get('LD_PRELOAD', '')}".rstrip(), "SUPERSTEP_ALLREDUCE_REPORT=1"]
ALWAYS, IN_ORDER = "SUPERSTEP_ALLREDUCE=always", "SUPERSTEP_ALLREDUCE_ORDER=ranks"
FUNCTIONS = {"allreduce": "MPI_Allreduce", "reducescatter": "MPI_Reduce_scatter_block", "allgather": "MPI_Allgather",
             "broadcast": "MPI_Bcast"}
# Debian's mpi4py and mpifort belong to the MPI of its `mpirun`.
SYSTEM_MPI = "mpich" not in os.environ.get("SUPERSTEP_LAUNCHER", "")
MPI4PY = ["/usr/bin/python3", HERE / "with_mpi4py.py"]
HAS_MPI4PY = SYSTEM_MPI and subprocess.run([MPI4PY[0], "-c", "import mpi4py"], capture_output=True, check=False).returncode == 0
LARGEST = 64 << 20


def report_in(text):
    """The calls that were taken over, and those that could have been, by MPI's function."""
    taken, calls = collections.Counter(), collections.Counter()
    for function, ours, all_calls in re.findall(r"(MPI_\w+) +from +\d+ bytes: (\d+) of (\d+) taken", text):
        taken[function] += int(ours)
        calls[function] += int(all_calls)
    return taken, calls


class Programs:
    """What is right wherever the ranks are. The test has preloaded()."""

    def all_taken(self, *words):
        taken, calls = self.preloaded(*words)
        self.assertEqual(taken, calls)
        return taken

    def test_c_in_the_order_of_ranks(self):
        self.assertEqual(set(self.all_taken(IN_ORDER, PROGRAM, LARGEST // 8)), set(FUNCTIONS.values()))

    @unittest.skipUnless(HAS_MPI4PY, "no python3-mpi4py")
    def test_mpi4py(self):
        taken = self.all_taken(ALWAYS, *MPI4PY, LARGEST)
        self.assertGreater(taken["MPI_Allreduce"], 2 * (2 * 4 + 10 * 10))  # all types and operations, in place and not
        self.assertEqual(taken["MPI_Bcast"], 1)

    def test_the_rows_of_mpi_in_ringbench(self):
        for op, function in FUNCTIONS.items():
            result = self.work / f"{op}.json"
            taken = self.all_taken(ALWAYS, BIN / "ringbench", "--op", op, "--algorithms", "mpi", "--min", 16, "--max", LARGEST,
                                   "--factor", 64, "--iterations", 1, "--warmup", 0, "--check", "--quiet", "--json", result)
            self.assertGreater(taken[function], 0)
            self.assertEqual({row["errors"] for row in read_json(result)["results"]}, {0})


class OnFourRanks(Programs, CliTest):

    def preloaded(self, *words):
        return report_in(self.run_well(*PRELOAD, *words, ranks=4).err)


@unittest.skipIf(why_not(), why_not())
class OnFourHosts(Programs, CliTest):

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(cluster, "down")
        cluster("up", 4, "10gbit").check_returncode()

    def preloaded(self, *words):
        finished = cluster("run", *PRELOAD, *words, timeout=200)
        self.assertEqual(finished.returncode, 0, finished.stderr)
        return report_in(finished.stderr)


class OnTwoRanks(CliTest):

    def preloaded(self, *words):
        return report_in(self.run_well(*PRELOAD, *words, ranks=2).err)

    def test_some_calls_after_a_trial(self):
        taken, calls = self.preloaded(PROGRAM, LARGEST // 8)
        self.assertTrue(0 < taken.total() < calls.total())

    def test_a_short_program_is_left_alone(self):
        taken, calls = self.preloaded(BIN / "ringbench", "--algorithms", "mpi", "--max", "1K", "--iterations", 3, "--quiet")
        self.assertEqual(taken.total(), 0)
        self.assertGreater(calls.total(), 0)

    def test_a_setting_that_means_nothing(self):
        with self.assertRaisesRegex(AssertionError, "SUPERSTEP_ALLREDUCE=on: it is one of auto, always, never"):
            self.preloaded("SUPERSTEP_ALLREDUCE=on", PROGRAM, 1)

    def test_the_command_of_the_guide(self):
        words = re.search(r"^  ringbench (.*)", (REPOSITORY / "docs/reference/drop_in.md").read_text(), re.MULTILINE).group(1)
        self.assertGreater(self.preloaded(BIN / "ringbench", *shlex.split(words))[0].total(), 0)

    @unittest.skipUnless(HAS_MPI4PY, "no python3-mpi4py")
    def test_mpi4py(self):
        taken, calls = self.preloaded(ALWAYS, *MPI4PY, LARGEST)
        self.assertTrue(taken and taken == calls)

    @unittest.skipUnless(SYSTEM_MPI and shutil.which("mpifort") and shutil.which("gfortran"), "no Fortran compiler")
    def test_fortran(self):
        for module in "-DMODERN", "-UMODERN":
            subprocess.run(["mpifort", module, HERE / "with_fortran.F90", "-o", "program"], cwd=self.work, check=True)
            self.assertEqual(self.preloaded(ALWAYS, self.work / "program")[0],
                             {"MPI_Allreduce": 4, "MPI_Reduce_scatter_block": 1, "MPI_Allgather": 1, "MPI_Bcast": 1})


if __name__ == "__main__":
    main()
