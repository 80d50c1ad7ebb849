"""superstep.vertex_program on several ranks, some of which die."""

import sys

import pytest
import superstep_cli
from superstep_cli import LAUNCHER, REPOSITORY, ULFM, has_ulfm

pytest.importorskip("numba")


def test_the_examples_keep_their_bits(python):
    expected = python("vertex_programs.py", "interpreted").out
    assert len(expected.splitlines()) == 9
    for mode, ranks in (("compiled", 3), ("interpreted", 2), ("interpreted", 4)):
        assert python("vertex_programs.py", mode, ranks=ranks).out == expected


SURVIVOR = f"""
import runpy, sys
import superstep
pagerank = runpy.run_path({str(REPOSITORY / "examples/python/own_pagerank.py")!r})["pagerank"]
graph = superstep.Graph.generate("kron:scale=8")
is_second = "--resume" in sys.argv
result = pagerank(graph, checkpoint_dir="ck", checkpoint_every=4, log_messages=True, resume=is_second,
                  inject=None if is_second else "rank=1,superstep=7")
assert (result.report["resumed_from"] if is_second else result.report["recoveries"][0]["restored_from"]) == 4
assert result.gather().to_dict() == pagerank(graph).gather().to_dict()
print(superstep.size(), is_second)
"""


def test_a_death_is_survived_in_place(python):
    if not has_ulfm():
        pytest.skip("this MPI has no ULFM")
    assert python("-c", SURVIVOR, ranks=2, before=ULFM).out == "1 False\n"


CYCLES = f"""
import runpy, sys
import superstep
cycles = runpy.run_path({str(REPOSITORY / "examples/python/gallery.py")!r})["cycles"]
graph = superstep.Graph.generate("kron:scale=7")
is_second = "--resume" in sys.argv
result = cycles(graph, compiled=True, checkpoint_dir="ck", checkpoint_every=1, resume=is_second,
                inject=None if is_second else "rank=1,superstep=3")
found, wanted = (list(each.gather().columns["cycle"].tolist()) for each in (result, cycles(graph)))
assert found == wanted
if superstep.rank() == 0:
    print(result.report["resumed_from"], len(found))
"""


def test_collections_and_rows_survive_a_death(tmp_path):
    ended = superstep_cli.run("supervise", "--", *LAUNCHER, 2, sys.executable, "-c", CYCLES, "--checkpoint-dir", "ck", cwd=tmp_path)
    assert ended.code == 0, str(ended)
    resumed_from, cycles = map(int, ended.out.split()[:2])
    assert resumed_from >= 2 and cycles > 1000


def test_a_death_is_survived_by_relaunch(tmp_path):
    ended = superstep_cli.run("supervise", "--", *LAUNCHER, 2, sys.executable, "-c", SURVIVOR, "--checkpoint-dir", "ck", cwd=tmp_path)
    assert ended.code == 0 and "True" in ended.out, str(ended)
