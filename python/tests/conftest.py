"""What the tests share: starting scripts under the launcher, with a time limit (tests/cli/superstep_cli.py)."""

import pathlib
import signal
import sys

import case_log
import pytest
import superstep_cli

JOBS = pathlib.Path(__file__).parent / "jobs"
signal.signal(signal.SIGINT, signal.default_int_handler)  # a job in the background ignores Ctrl-C


def pytest_collectreport(report):
    if report.skipped:
        case_log.record(report.nodeid, report.longrepr[-1])


def pytest_runtest_logreport(report):
    if report.skipped and not hasattr(report, "wasxfail"):
        case_log.record(report.nodeid, report.longrepr[-1])
    elif report.when == "call":
        case_log.record(report.nodeid)


@pytest.fixture
def python(tmp_path):
    """python(SCRIPT, ARGUMENTS, ranks=1, code=0) runs a file of jobs/, or any path, in tmp_path."""
    def run(script, *arguments, code=0, **options):
        ended = superstep_cli.run(sys.executable, script if script == "-c" else JOBS / script, *arguments, cwd=tmp_path,
                                  **options)
        assert "not ended after" not in ended.err, str(ended)
        assert ended.code == code, str(ended)
        return ended

    return run


@pytest.fixture
def matching_mpi4py(python):
    """Skips a test unless mpi4py is installed for the MPI of this build."""
    pytest.importorskip("mpi4py")
    vendor = python("-c", "import mpi4py; mpi4py.rc.initialize = False; from mpi4py import MPI; print(MPI.get_vendor())").out
    if superstep_cli.IS_MPICH and "Open MPI" in vendor:
        pytest.skip("mpi4py is built for another MPI")
