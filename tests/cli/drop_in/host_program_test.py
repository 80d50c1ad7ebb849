"""A program that runs without the drop-in runs with it, and equal calls give equal bits (host_program.cpp)."""

import os
import re
import shutil
import subprocess
import unittest

from drop_in_test import ALWAYS, FUNCTIONS, LIBRARY, PRELOAD, SYSTEM_MPI, report_in
from superstep_cli import BIN, CliTest, main

PROGRAM = BIN.parent / "tests/bin/host_program"
HAS_NAMESPACES = (
    os.geteuid() == 0
    and subprocess.run(["unshare", "--mount", "--ipc", "true"], capture_output=True, check=False).returncode == 0
)


class HostProgramTest(CliTest):
    def preloaded(self, *words, ranks=2, **options):
        return report_in(self.run_well(*PRELOAD, *words, ranks=ranks, **options).err)

    def assert_all_taken(self, *words, **options):
        taken, calls = self.preloaded(*words, **options)
        self.assertTrue(taken)
        self.assertEqual(taken, calls)

    def test_equal_calls_give_equal_bits(self):
        self.preloaded(PROGRAM, "equal_bits")
        for ranks in 3, 4:
            self.assert_all_taken(PROGRAM, "equal_bits", ranks=ranks)

    def test_any_order_lets_a_trial_decide(self):
        taken, calls = self.preloaded("SUPERSTEP_ALLREDUCE_ORDER=any", PROGRAM, "free_out_of_step", ranks=3)
        self.assertTrue(0 < taken.total() < calls.total())

    @unittest.skipUnless(HAS_NAMESPACES, "only root can mount another /dev/shm")
    def test_dev_shm_is_left_to_the_program(self):
        small = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=40m none /dev/shm && exec "$@"', "sh"]
        self.assert_all_taken(PROGRAM, "own_window", ranks=3, before=small)

    @unittest.skipUnless(HAS_NAMESPACES and SYSTEM_MPI, "needs root, and an MPI that runs across IPC namespaces")
    def test_ranks_that_cannot_share_memory(self):
        self.assert_all_taken("unshare", "--ipc", PROGRAM, "equal_bits", ranks=3)

    def test_communicators_freed_out_of_step(self):
        self.assert_all_taken(ALWAYS, PROGRAM, "free_out_of_step")

    def test_pending_messages_advance(self):
        self.assert_all_taken(ALWAYS, PROGRAM, "pending_message")

    def test_unusual_arguments(self):
        self.assert_all_taken(ALWAYS, PROGRAM, "large_count_type", "aliased_buffers")

    def test_an_exception_of_the_program_passes_through(self):
        self.assertEqual(self.preloaded(PROGRAM, "throwing_handler")[1], {"MPI_Bcast": 1})

    def test_device_buffers_of_one_rank_go_to_mpi(self):
        on_rank_1 = '[ "${OMPI_COMM_WORLD_RANK:-$PMI_RANK}" != 1 ] || LD_PRELOAD="$LD_PRELOAD $0"; exec "$@"'
        # The endings keep a real MPI from taking the mock for its driver.
        for driver, settings, functions in (
            ("libcuda.so.mock", [], ["MPI_Allreduce", "MPI_Reduce_scatter_block"]),
            ("libhsa-runtime64.so.mock", [ALWAYS], FUNCTIONS.values()),
            ("libze_intel_gpu.so.mock", [ALWAYS], []),
        ):
            with self.subTest(driver):
                mock = shutil.copy(PROGRAM.with_name("libmock_gpu.so"), self.work / driver)
                taken, calls = self.preloaded(*settings, "sh", "-c", on_rank_1, mock, PROGRAM, "device_buffers", ranks=3)
                self.assertEqual(calls, dict.fromkeys(FUNCTIONS.values(), 3))
                self.assertEqual(+taken, dict.fromkeys(functions, 1))  # the round on the host

    def test_no_cxx_library_is_loaded_or_replaced(self):
        needed = re.findall(r"NEEDED +(\S+)", subprocess.check_output(["objdump", "-p", LIBRARY], text=True))
        self.assertIn("libc.so.6", needed)
        self.assertEqual([name for name in needed if re.search(r"c\+\+|gcc_s|fmt|spdlog|hdf5", name)], [])
        symbols = subprocess.check_output(["nm", "--dynamic", "--defined-only", LIBRARY], text=True).split()[2::3]
        self.assertEqual([name for name in symbols if not re.match("P?MPI_", name)], [])


if __name__ == "__main__":
    main()
