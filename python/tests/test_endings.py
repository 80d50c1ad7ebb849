"""A script ends with 0 only if every rank has come to its end, and its outputs leave its inputs alone."""

import pytest
import superstep
import superstep_cli

START = "import os, signal, sys, time, superstep; superstep.barrier(); r = superstep.rank()\n"


@pytest.fixture
def ulfm():
    if not superstep_cli.has_ulfm():
        pytest.skip("this MPI has no ULFM")
    return superstep_cli.ULFM


def test_an_exit_code_ends_ranks_that_are_busy(python):
    assert "no data" in python("-c", START + "sys.exit('no data') if r else time.sleep(600)", ranks=2, code=1).err


@pytest.mark.parametrize("ending, code", [("if r: sys.exit(7)", 7), ("try: sys.exit(7)\nexcept SystemExit: pass", 0)])
def test_an_exit_where_mpi4py_has_started_mpi(python, matching_mpi4py, ending, code):
    python("-c", f"from mpi4py import MPI\n{START}{ending}\nMPI.COMM_WORLD.Barrier()", ranks=2, code=code)


def test_a_death_after_the_script_has_ended_mpi(python, ulfm):
    pytest.importorskip("mpi4py")
    command = ulfm[2].replace("exec", 'exec "$0" --from-scratch --max-restarts 0 --')
    supervised = ["sh", "-c", command, superstep_cli.BIN / "supervise"]
    script = f"from mpi4py import MPI\n{START}MPI.Finalize()\nif r == 0: os.kill(os.getpid(), signal.SIGKILL)"
    assert "gave up" in python("-c", script, ranks=2, before=supervised, code=1).err


@pytest.mark.parametrize("strategy", ["allreduce", "ssp"])
def test_an_exit_from_an_open_exchange(python, strategy):
    script = f"e = superstep.GradientExchange([0.0], strategy='{strategy}')\nif r: sys.exit()\ne.step([1]); e.finish()\n"
    assert "the end of the script on rank 1" in python("-c", START + script + "superstep.barrier()", ranks=2, code=2).err


def test_a_graph_keeps_its_file_in_another_directory(tmp_path, monkeypatch):
    (tmp_path / "sub").mkdir()
    (tmp_path / "e.txt").write_text("0 1\n")
    (tmp_path / "sub/e.txt").write_text("7 8\n")
    monkeypatch.chdir(tmp_path)
    graph, lazy = superstep.Graph.read("e.txt"), superstep.Graph.read("*.txt", memory_limit="1G")
    part = graph.subgraph([0])
    monkeypatch.chdir("sub")
    assert lazy.wcc().to_dict() == {0: 0, 1: 0}
    for each in graph, part:
        with pytest.raises(superstep.InputError, match="same file"):
            each.wcc(output="../e.txt")
    graph.wcc(output="e.txt")
    assert (tmp_path / "sub/e.txt").read_text() == "0 0\n1 0\n"


def test_a_rank_dies_after_the_last_collective(python, ulfm):
    ended = python("-c", START + "if r == 0: time.sleep(0.3); os.kill(os.getpid(), 9)", ranks=3, before=ulfm, code=1)
    assert "rank 0 died" in ended.err


@pytest.mark.parametrize("ending, code", [("sys.exit(7)", 7), ("raise KeyboardInterrupt", 130), ("os.abort()", 134)])
def test_the_exit_code_after_a_recovery(python, ulfm, ending, code):
    run = "superstep.Graph.generate('chain:n=9').pagerank(inject='rank=1,superstep=2')\n"
    python("-c", START + run + ending, ranks=3, before=ulfm, code=code)


def test_a_result_does_not_cover_the_file_of_its_graph(tmp_path):
    folder = f"{tmp_path}/e.csv/"
    superstep.Graph.generate("chain:n=9").wcc(output=folder)
    graph = superstep.Graph.read(folder + "*.csv")
    for output in folder, folder + "part-00000.csv":
        with pytest.raises(superstep.InputError, match="graph"):
            graph.degree(output=output)
    assert (tmp_path / "e.csv/part-00000.csv").read_text().startswith("id,component")


@pytest.mark.parametrize("library", ["polars", "pandas"])
def test_other_programs_read_a_marked_folder(tmp_path, library):
    pytest.importorskip("pyarrow")
    superstep.Graph.generate("chain:n=9").wcc(output=f"{tmp_path}/r/")
    assert len(pytest.importorskip(library).read_parquet(tmp_path / "r")) == 9
