"""libsuperstep_allreduce.so, preloaded into programs in C, Fortran and Python."""

import re
import shlex
import shutil
import subprocess
import unittest

from superstep_cli import BIN, REPOSITORY, CliTest, main

LIBRARY = BIN.parent / "lib/libsuperstep_allreduce.so"
PROGRAM = BIN.parent / "tests/bin/plain_mpi_program"
ALWAYS = "SUPERSTEP_ALLREDUCE=always"
FORTRAN = """use mpi_f08
double precision :: x(9) = 1
call MPI_Init()
call MPI_Allreduce(MPI_IN_PLACE, x, 9, MPI_DOUBLE_PRECISION, MPI_SUM, MPI_COMM_WORLD)
if (any(x /= 2)) error stop
call MPI_Finalize()
end
"""
PYTHON = """from array import array
from mpi4py import MPI
x = array("d", [1, 2])
MPI.COMM_WORLD.Allreduce(MPI.IN_PLACE, x)
assert list(x) == [2, 4]
"""


class DropIn(CliTest):

    def preloaded(self, *words, ranks=2):
        """The calls that were taken over, and those that could have been."""
        err = self.run_well(shutil.which("env"), f"LD_PRELOAD={LIBRARY}", "SUPERSTEP_ALLREDUCE_REPORT=1", *words, ranks=ranks).err
        return [sum(map(int, column)) for column in zip(*re.findall(r"(\d+) of (\d+) taken", err))]

    def test_all_calls_in_the_order_of_ranks(self):
        taken, calls = self.preloaded("SUPERSTEP_ALLREDUCE_ORDER=ranks", PROGRAM, 1000000, ranks=4)
        self.assertEqual(taken, calls)

    def test_some_calls_after_a_trial(self):
        taken, calls = self.preloaded(PROGRAM, 1 << 23)
        self.assertTrue(0 < taken < calls)

    def test_a_short_program_is_left_alone(self):
        self.assertEqual(self.preloaded(PROGRAM, 100)[0], 0)

    def test_a_setting_that_means_nothing(self):
        with self.assertRaisesRegex(AssertionError, "SUPERSTEP_ALLREDUCE=on: it is one of auto, always, never"):
            self.preloaded("SUPERSTEP_ALLREDUCE=on", PROGRAM, 1)

    def test_the_command_of_the_guide(self):
        words = re.search(r"^  ringbench (.*)", (REPOSITORY / "docs/drop_in.md").read_text(), re.MULTILINE).group(1)
        self.assertGreater(self.preloaded(BIN / "ringbench", *shlex.split(words))[0], 0)

    @unittest.skipUnless(shutil.which("mpifort") and shutil.which("gfortran"), "no Fortran compiler")
    def test_fortran(self):
        (self.work / "sum.f90").write_text(FORTRAN)
        subprocess.run(["mpifort", "sum.f90", "-o", "sum"], cwd=self.work, check=True)
        self.assertEqual(self.preloaded(ALWAYS, self.work / "sum"), [1, 1])

    def test_mpi4py(self):
        if subprocess.run(["/usr/bin/python3", "-c", "import mpi4py"], capture_output=True, check=False).returncode != 0:
            self.skipTest("no python3-mpi4py")
        self.assertEqual(self.preloaded(ALWAYS, "/usr/bin/python3", "-c", PYTHON), [1, 1])


if __name__ == "__main__":
    main()
