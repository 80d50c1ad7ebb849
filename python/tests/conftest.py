"""What the tests share: starting scripts under the launcher, with a time limit (tests/cli/superstep_cli.py)."""

import pathlib
import signal
import sys

import pytest
import superstep_cli

JOBS = pathlib.Path(__file__).parent / "jobs"
signal.signal(signal.SIGINT, signal.default_int_handler)  # a job in the background ignores Ctrl-C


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
