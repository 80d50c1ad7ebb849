"""superstep.torch swallows no error, waits for no rank that has left, and removes no file of the user's."""

import pytest
import superstep_cli

pytest.importorskip("torch", minversion="2.7")
SCRIPT = "torch_errors.py"


def test_a_failed_collective_raises_or_fails_the_script(python):
    ended = python(SCRIPT, "waits", ranks=2, code=1, timeout=150)
    assert ended.out.count("done") == 2 and "a call in the background has failed" in ended.err, str(ended)


def test_a_rank_that_has_left_is_not_waited_for(python):
    assert "the script of rank 1 has ended" in python(SCRIPT, "leaves", ranks=2, code=1, timeout=150).err


def test_a_step_whose_collective_failed_is_repeated(python):
    if not superstep_cli.has_ulfm():
        pytest.skip("this MPI has no ULFM")
    assert python(SCRIPT, "sums", ranks=3, before=superstep_cli.ULFM, timeout=180).out == "sum 48\n"


def test_foreign_files_survive(python):
    assert python(SCRIPT, "files", timeout=150).out == "done\n"
