"""The feature matrix, and the features of jobs: timeout, memory limit, modes and batches."""

import os
import pathlib
import re
import signal

import numpy as np
import pytest
import superstep_cli
from superstep import Graph, InputError

PAGE = superstep_cli.REPOSITORY / "docs/reference/features.md"


def test_the_page_has_the_matrix_of_the_registry():
    matrix = superstep_cli.run("pregel", "features", "--help").out
    assert "| `pagerank` |" in matrix and matrix in PAGE.read_text()


def test_every_cell_of_the_matrix(python):
    python("feature_matrix.py", PAGE, ranks=2, timeout=170)


def test_timeout_kills_a_silent_process(python):
    script = """if True:
        import superstep, time
        superstep.pregel(superstep.Graph.generate("chain:n=3"), 0, send=lambda *_: time.sleep(50), fold="sum",
                         apply=lambda values, *_: values, timeout=0.3)"""
    assert "silent for" in python("-c", script, code=-signal.SIGKILL).err


def test_the_guard_ends_with_the_call():
    graph = Graph.generate("chain:n=3")
    children = pathlib.Path(f"/proc/self/task/{os.getpid()}/children")
    if not children.exists():
        pytest.skip("this kernel does not list children")
    before = children.read_text()
    assert len(graph.wcc(timeout=30)) == 3
    assert children.read_text() == before


def test_a_memory_limit_moves_the_edges_to_disk(python):
    script = """if True:
        import sys, superstep
        graph = superstep.Graph.generate("er:n=50000,edges=8000000", memory_limit=sys.argv[1], threads=1)
        values = graph.pagerank(iterations=2).values
        print(values[:9].tobytes().hex(), int(open("/proc/self/status").read().split("VmHWM:")[1].split()[0]) // 1024)"""
    wanted, unlimited = python("-c", script, "off").out.split()
    limit = int(unlimited) - 30
    found, peak = python("-c", script, f"{limit}M").out.split()
    assert found == wanted and int(peak) < limit


@pytest.mark.parametrize("call", [
    "graph.similarity(best=50, memory_limit=limit)",
    "hoard(graph, memory_limit=limit)",
    "superstep.pregel(superstep.Graph.generate('chain:n=4000000', memory_limit=limit), 1.0, send=first, fold='sum', apply=first)"])
def test_the_memory_limit_counts_the_interpreter_and_is_never_exceeded(python, call):
    script = f"""if True:
        import superstep
        def first(values, *others): return values
        @superstep.vertex_program(value=list, compiled=False)
        def hoard(vertex, messages, context): vertex.value = [str(i) for i in range(200)]; vertex.vote_to_halt()
        status = lambda key: int(open("/proc/self/status").read().split(key)[1].split()[0]) * 1024
        graph = superstep.Graph.generate("er:n=100000,edges=500000", threads=1)
        limit = status("VmRSS:") + 120 * 2**20
        try:
            {call}
        except superstep.InputError as error:
            print(error)
        assert status("VmHWM:") <= limit
        assert len(graph.wcc()) == 100000"""
    assert re.search(r'needs more memory than its limit of \d+ MB; (try )?memory_limit="\d+M"', python("-c", script).out)


def test_a_memory_limit_that_cannot_be_kept():
    graph = Graph.from_arrays(np.arange(1000), np.arange(1000) + 1)
    with pytest.raises(InputError, match=r'needs more memory than its limit of 1 MB; memory_limit="\d+M" would do'):
        graph.wcc(memory_limit="1M")
    assert len(graph.wcc(memory_limit=2**32)) == 1001


def test_modes():
    graph = Graph.generate("grid:rows=9,cols=9,weights=int")
    result = graph.sssp(0, mode="adaptive", staleness=2, schedule="fifo")
    assert result.report["schedule"] == "fifo" and result.to_dict() == graph.sssp(0).to_dict()
    with pytest.raises(InputError, match="parents does not go with mode async"):
        graph.sssp(0, mode="async", parents=True)


def test_batches(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pathlib.Path("inbox").mkdir()
    pathlib.Path("inbox/1").write_text("- 0 1\n+ 2 3\n")
    graph = Graph.from_arrays([0, 1], [1, 2])
    assert graph.wcc(delta="inbox/1").to_dict() == {0: 0, 1: 1, 2: 1, 3: 1}
    assert graph.wcc(watch="inbox", batches=1, checkpoint_dir="saved").values.tolist() == [0, 1, 1, 1]
    assert graph.wcc().values.tolist() == [0, 0, 0]
    pathlib.Path("timed.txt").write_text("0 1 0\n1 2 10\n")
    assert Graph.read("timed.txt").wcc(window=10, output="w.txt").values.tolist() == [0, 1, 1]
    assert pathlib.Path("w-000001.txt").read_text() == "0 0\n1 0\n2 2\n"
    with pytest.raises(InputError, match="window takes a graph of edges with times"):
        graph.wcc(window=10)
