"""What tests of whole programs share: starting a program under MPI, reading what it wrote, one verdict.

CTest sets the environment (tests/cli/CMakeLists.txt). By hand, after scripts/test.sh has built the release preset:

    PYTHONPATH=tests/cli python3 tests/cli/worked_examples/pagerank_test.py
"""

import atexit
import contextlib
import csv
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import case_log

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("SUPERSTEP_BIN_DIR", REPOSITORY / "build/release/bin"))
FILES = pathlib.Path(os.environ.get("SUPERSTEP_TEST_FILES", REPOSITORY / "tests/data"))
LAUNCHER = shlex.split(os.environ.get(
    "SUPERSTEP_LAUNCHER", "mpirun --oversubscribe --bind-to none --mca mpi_yield_when_idle 1 -n"))
IS_MPICH = os.environ.get("SUPERSTEP_MPI_FLAVOUR") == "mpich"
PREFIX = shlex.split(os.environ.get("SUPERSTEP_LAUNCHER_PREFIX", ""))
SLOWDOWN = int(os.environ.get("SUPERSTEP_TEST_SLOWDOWN", "1"))  # by a sanitizer or a slow machine; it stretches time limits
# When a rank ends with an error Open MPI's launcher gives the others a second, twice, even if all have gone. No user of a
# job that is only waited for needs it, nor where signals go to ranks; jobs whose launcher is interrupted do.
AT_ONCE = {"OMPI_MCA_odls_base_sigkill_timeout": "0", "PRTE_MCA_odls_base_sigkill_timeout": "0"}
ULFM = ["sh", "-c", 'launcher=$1; shift; exec "$launcher" --with-ft ulfm "$@"', "sh"]  # as `before` of run()
KILLED = 9 if IS_MPICH else 137  # the launcher's exit code after a rank got SIGKILL
MPICH_BANNER = re.compile(r"\n=+\n=   BAD TERMINATION.*?\n=+\n|YOUR APPLICATION TERMINATED.*?debugging suggestions\n", re.DOTALL)
SKIPPED = 77
UNFINISHED = 3  # of pregel: an algorithm was stopped before its end

for name in ("OMPI_ALLOW_RUN_AS_ROOT", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM", "PRTE_ALLOW_RUN_AS_ROOT",
             "PRTE_ALLOW_RUN_AS_ROOT_CONFIRM",
             "OMPI_MCA_ess_singleton_isolated"):  # a program without launcher starts no daemon: half the time
    os.environ.setdefault(name, "1")
os.environ.setdefault("OMPI_MCA_pml", "ob1")  # no look at networks: half of what is left


def real_data():
    """The directory with real graphs, or None."""
    if "SUPERSTEP_SHARED" in os.environ:
        directory = pathlib.Path(os.environ["SUPERSTEP_SHARED"]) / "data"
    else:
        directory = pathlib.Path(os.environ.get("SUPERSTEP_TEST_DATA", REPOSITORY.parent / "shared/data"))
    return directory if directory.is_dir() else None


class Finished:
    """How a program ended: exit code and what it printed."""

    def __init__(self, command, code, out, err):
        self.command, self.code, self.out, self.err = command, code, out, err

    def __str__(self):
        return f"{' '.join(map(str, self.command))}\nexit code {self.code}\n{self.out}{self.err}"


def share_of_a_second():
    """What a second counts towards a time limit: less than 1 where more processes want a core than there are."""
    with open("/proc/loadavg", encoding="ascii") as file:
        runnable = int(file.read().split()[3].split("/")[0])
    return min(1, (os.cpu_count() or 1) / max(1, runnable))


def wait_for_end(process, timeout, text=None):
    """What Popen.communicate() returns; raises subprocess.TimeoutExpired after `timeout` seconds of an idle machine."""
    used = 0
    while True:
        try:
            return process.communicate(text, timeout=1)
        except subprocess.TimeoutExpired:
            used += share_of_a_second()
            if used >= timeout * SLOWDOWN:
                raise


def session_directory():
    """A new directory for what Open MPI 4 keeps of a job, with or without a launcher. Jobs that run side by side cannot
    share one: the one that ends removes it while others begin."""
    directory = tempfile.mkdtemp(prefix="ss-mpi-")
    os.chmod(directory, 0o1777)  # as /tmp: some tests start programs as another user
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return directory


def require_built(program):
    """A program that the test's CMakeLists.txt does not name may be missing or out of date."""
    targets = os.environ.get("SUPERSTEP_TEST_TARGETS", "programs").split(",")
    if os.sep not in str(program) and "programs" not in targets and program not in targets:
        raise AssertionError(f"add {program} to tested_programs in the CMakeLists.txt of this test")


def run(program, *arguments, ranks=1, timeout=60, environment=None, cwd=None, before=()):
    """Runs bin/PROGRAM on `ranks` ranks; a run that does not end is killed with all its ranks and reported.

    A single rank is started without the launcher, which would take longer than the program. `before`: words before all.
    """
    require_built(program)
    launcher = [*LAUNCHER, str(ranks)] if ranks > 1 else []
    if not launcher or os.environ.get("SUPERSTEP_MPI_FLAVOUR") == "openmpi4":
        environment = {"OMPI_MCA_orte_tmpdir_base": session_directory(), **(environment or {})}
    command = [*before, *launcher, *PREFIX, BIN / program, *map(str, arguments)]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          cwd=cwd, env={**os.environ, **AT_ONCE, **(environment or {})}, start_new_session=True) as process:
        try:
            out, err = wait_for_end(process, timeout)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGTERM)  # the launcher ends its ranks
            try:
                out, err = process.communicate(timeout=5)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                out, err = process.communicate()
            err += f"\nnot ended after {timeout} s"
        if IS_MPICH:  # other launchers report on standard error
            out, err = MPICH_BANNER.sub("", out), err + "".join(MPICH_BANNER.findall(out))
        return Finished(command, process.returncode, out, err)


@functools.cache
def has_ulfm():
    return run("pregel", "degree", "--generate", "chain:n=9", "--on-failure", "shrink", ranks=2, before=ULFM).code == 0


@functools.cache
def has_sanitizer():
    """Whether a sanitizer's memory counts beside that of the programs."""
    return re.search(rb"__[at]san_init", (BIN / "pregel").read_bytes()) is not None


class CliTest(unittest.TestCase):
    """A test with a temporary directory, self.work."""

    maxDiff = None

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="superstep-cli-")
        self.addCleanup(directory.cleanup)
        self.work = pathlib.Path(directory.name)

    def run_well(self, program, *arguments, code=0, **options):
        """Runs the program and expects exit code 0, or `code`."""
        finished = run(program, *arguments, **options)
        self.assertEqual(finished.code, code, str(finished))
        return finished

    @contextlib.contextmanager
    def not_root(self):
        """Options of run() under which the permissions of the user nobody count, in a work directory that everybody may write.

        Skips where root cannot become somebody else.
        """
        if os.geteuid() != 0:
            yield {}
            return
        nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        if not shutil.which("setpriv"):
            self.skipTest("root may read everything, and there is no setpriv to become somebody else")
        if subprocess.run([*nobody, BIN / "pregel", "--version"], check=False, capture_output=True,
                          timeout=30).returncode != 0:
            self.skipTest("root may read everything, and nobody may not run the program")
        self.work.chmod(0o777)
        with tempfile.TemporaryDirectory(prefix="superstep-nobody-") as home:
            os.chmod(home, 0o777)
            yield {"before": nobody, "environment": {"HOME": home, "TMPDIR": home}}


def read_json(path):
    """As every reader of JSON: NaN and infinity, which Python would take, are none."""

    def refuse(word):
        raise ValueError(f"{path} has the number {word}")

    with open(path, encoding="utf-8") as file:
        return json.load(file, parse_constant=refuse)


def read_csv(path):
    """The rows as dictionaries of strings."""
    with open(path, encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def read_results(path):
    """"id value" lines as {id: text of the value}, in the order of the file."""
    with open(path, encoding="utf-8") as file:
        return dict(line.rstrip("\n").split(" ", 1) for line in file)


def main():
    """Runs the tests of the calling script. Exit code 77 (CTest: skipped) when every test was skipped."""
    program = unittest.main(module="__main__", exit=False, verbosity=2, testRunner=case_log.Runner)
    result = program.result
    if not result.wasSuccessful() or (result.testsRun == 0 and not result.skipped):
        sys.exit(1)
    # A class that setUpClass() skips is listed too, but its tests do not count as run.
    skipped = sum(isinstance(test, unittest.TestCase) for test, _ in result.skipped)
    sys.exit(SKIPPED if skipped == result.testsRun else 0)
