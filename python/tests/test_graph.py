"""Graphs and the algorithms of the table, in one process."""

import ast
import inspect
import json
import os
import pathlib
import re
import signal
import socket
import threading
import time
import urllib.request

import numpy as np
import pytest
import superstep_cli

import superstep
from superstep import Graph, InputError
from superstep._options import ALGORITHMS

pandas = pytest.importorskip("pandas")
SPEC = "er:n=60,edges=200,weights=real"
OF_PREGEL = {name: entry for name, entry in ALGORITHMS.items() if name not in ("embed", "classify")}


def run(graph, algorithm, source):
    try:
        return getattr(graph, algorithm.replace("-", "_"))(*[source][:ALGORITHMS[algorithm]["needs_source"]])
    except superstep.Error as error:
        assert algorithm == "toposort", error
        return error.result


def test_every_algorithm_gives_the_bits_of_the_program(tmp_path):
    steps = [f"{name} --output {name}.txt" + " --source 1" * entry["needs_source"] for name, entry in OF_PREGEL.items()]
    ended = superstep_cli.run("pregel", "degree", "--generate", SPEC, "--directed", "--quiet",
                              *(f"--then={step}" for step in steps), cwd=tmp_path)
    assert ended.code == 3 and "has a cycle" in ended.err, str(ended)
    graph = Graph.generate(SPEC, directed=True)  # one for all: each must find its own form
    for name in OF_PREGEL:
        result = run(graph, name, 1)
        ours = [list(row) for row in zip(result.vertices.tolist(), *(column.tolist() for column in result.columns.values()))]
        lines = (tmp_path / f"{name}.txt").read_text().splitlines()
        assert ours == [[type(like)(word) for like, word in zip(ours[0], line.split())] for line in lines], name
        assert result.report["algorithm"] == name


@pytest.mark.parametrize("vertices", [0, 3])
def test_graphs_without_edges(vertices):
    graph = Graph.from_arrays([], [], vertices=vertices)
    assert (graph.vertex_count(), graph.edge_count()) == (vertices, 0)
    for name, entry in ALGORITHMS.items():
        if (vertices or not entry["needs_source"]) and not entry["reads_vertex_table"]:
            result = run(graph, name, 0)
            assert len(result.to_pandas()) == (0 if entry["gives_edges"] else vertices), name
    assert len(graph.pagerank().top(5)) == vertices


def test_all_ways_in_give_one_graph(tmp_path):
    sparse, networkx = pytest.importorskip("scipy.sparse"), pytest.importorskip("networkx")
    edges = np.array([[0, 1], [1, 2], [2, 0], [2, 3], [3, 3]])
    weight = np.array([1, 2.5, 3, 0.25, 7])
    frame = pandas.DataFrame({"a": edges[:, 0], "b": edges[:, 1], "w": weight})
    frame.to_csv(tmp_path / "edges.csv", index=False)
    first = Graph.from_arrays(edges[:, 0], edges[:, 1], weight)
    first.save(tmp_path / "saved")
    graphs = [Graph.from_arrays(*edges[::-1].T.astype(kind), weight[::-1]) for kind in ("i1", "i4", "u4", "u8", ">i8")]
    graphs += [Graph.from_arrays(*edges.T.tolist(), weight.tolist()), Graph.from_pandas(frame, "a", "b", "w"),
               Graph.read(tmp_path / "edges.csv", columns=["a", "b", "w"]), Graph.read(tmp_path / "saved"),
               Graph.from_scipy(sparse.csr_matrix((weight, tuple(edges.T)))),
               Graph.from_networkx(networkx.from_pandas_edgelist(frame, "a", "b", "w", networkx.DiGraph), "w")]
    for graph in [first, *graphs]:
        assert graph.directed and graph.weighted
        assert graph.sssp(0).to_dict() == {0: 0, 1: 1, 2: 3.5, 3: 3.75}
        assert graph.sssp(0, weighted=False).values.tolist() == [0, 1, 2, 3]
        assert graph.pagerank().values.tobytes() == first.pagerank().values.tobytes()
    symmetric = sparse.coo_matrix(([2.0, 2.0], ([0, 1], [1, 0])), shape=(3, 3))
    assert Graph.from_scipy(symmetric, directed=False).degree().values.tolist() == [1, 1, 0]


def test_a_graph_does_not_change_with_its_frame():
    frame = pandas.DataFrame({"source": [0, 1], "target": [1, 2], "w": [1.0, 2.0]})
    graph = Graph.from_pandas(frame, weight="w")
    frame["w"] *= 1000
    assert graph.sssp(0).values.tolist() == [0, 1, 3]


def test_missing_values_are_refused():
    masked = np.ma.array([1, 2], mask=[False, True])
    for source, weight in (([0, 1], masked), ([0, 1], pandas.to_timedelta([1, None], unit="s")), (masked, None)):
        with pytest.raises(InputError, match="missing|masked"):
            Graph.from_arrays(source, [1, 2], weight)


def test_undirected_edges_lead_both_ways_in_a_directed_graph():
    nx = pytest.importorskip("networkx")
    assert Graph.from_networkx(nx.path_graph(3), directed=True).bfs(2).values.tolist() == [2, 1, 0]


def test_clean_up_of_arrays():
    edges = [0, 0, 1, 5], [1, 1, 1, 6], [4, 2, 1, 1]
    for policy, length in {"keep": 2, "drop": 2, "first": 4, "sum": 6}.items():
        graph = Graph.from_arrays(*edges, multi_edges=policy, self_loops="drop", largest_component=True)
        assert graph.sssp(0).to_dict() == {0: 0, 1: length}
        assert graph.edge_count() == (2 if policy == "keep" else 1)


def test_names(tmp_path):
    graph = Graph.from_arrays(["Zoë", "Al B", "--x"], ["Al B", "--x", "7"], vertices=["alone"])
    graph.save(tmp_path / "saved")
    for same in (graph, Graph.read(tmp_path / "saved")):
        result = same.bfs("Al B", parents=True, target="7")
        assert result.vertices.tolist() == ["--x", "7", "Al B", "Zoë", "alone"]
        assert result["parent"].tolist() == ["Al B", "--x", "Al B", None, None]
        assert result.path == ["Al B", "--x", "7"]
        assert result.top(9) == [("7", 2), ("--x", 1), ("Al B", 0)]
    with pytest.raises(InputError, match="it reads the graph that is there"):
        same.save(tmp_path / "saved")
    assert graph.bfs("--x", target="Zoë").path == []
    assert graph.bc(sources=["Zoë"]).to_dict() == {"--x": 1, "7": 0, "Al B": 2, "Zoë": 0, "alone": 0}
    assert graph.msf().to_dict() == {("--x", "7"): 1, ("--x", "Al B"): 1, ("Al B", "Zoë"): 1}


@pytest.mark.skipif(not hasattr(getattr(np, "dtypes", None), "StringDType"), reason="needs NumPy 2")
def test_names_of_string_dtype():
    def strings(*values):
        return np.array(values, np.dtypes.StringDType(na_object=None))

    graph = Graph.from_arrays(strings("Zoë", "Al"), strings("Al", "Bo"), vertices=strings("alone"))
    result = graph.wcc()
    assert result.to_dict() == {"Al": "Al", "Bo": "Al", "Zoë": "Al", "alone": "alone"}
    result.columns["kind"] = strings("x", None, "y", "x")
    assert result.where("kind = 'x'").vertices.tolist() == ["Al", "alone"]
    with pytest.raises(InputError, match="a vertex is None"):
        Graph.from_arrays(strings(None, "Al"), strings("Al", "Bo"))


def test_ids_of_64_bits_and_nodes_of_any_kind():
    result = Graph.from_arrays([2**64 - 2], [5]).bfs(2**64 - 2, target=5)
    assert (result.to_dict(), result.path) == ({5: 1, 2**64 - 2: 0}, [2**64 - 2, 5])
    graph = Graph.from_networkx(pytest.importorskip("networkx").grid_2d_graph(2, 2))
    assert graph.bfs((0, 0), target=(1, 1)).path == [(0, 0), (0, 1), (1, 1)]
    assert graph.wcc().to_pandas()["component"].to_dict() == dict.fromkeys([(0, 0), (0, 1), (1, 0), (1, 1)], (0, 0))
    with pytest.raises(InputError, match="must be strings or whole numbers"):
        graph.wcc(output="never.txt")


def test_start_values(tmp_path):
    graph = Graph.from_arrays(["a", "b"], ["b", "c"])
    for values in ([1, 2, 6], {"c": 6, "a": 1, "b": 2}, pandas.Series([6, 2, 1], ["c", "b", "a"])):
        result = graph.aggregate(values=values)
        assert (result.values.tolist(), result.report["aggregates"]["sum"]) == ([1, 2, 6], 9)
    (tmp_path / "edges").write_text("a b\nb c\n")
    (tmp_path / "rows").write_text("a 1 2\nb 3 4\nc 5 7\n")
    superstep_cli.run("pregel", *"gcn --graph edges --ids string --values rows --output theirs".split(), cwd=tmp_path)
    graph.gcn(values=[[1, 2], [3, 4], [5, 7]], output=tmp_path / "ours")
    assert (tmp_path / "ours").read_bytes() == (tmp_path / "theirs").read_bytes()


@pytest.mark.parametrize("call, error, line", [
    (lambda g: g.pagerank(damping=2), InputError, "damping: 2 is not a number from 0 to 1"),
    (lambda g: g.pagerank(dampng=0.5), TypeError, "pagerank() has no option dampng; did you mean damping?"),
    (lambda g: g.wcc(damping=0.5), TypeError, "wcc() has no option damping; it is for pagerank, ppr"),
    (lambda g: g.pagerank(0.5), TypeError, "pagerank() takes its options by keyword"),
    (lambda g: g.pagerank(iterations=3, tolerance=0.1), InputError, "give either iterations or tolerance"),
    (lambda g: g.pagerank(iterations=2.5), InputError, "iterations: 2.5 is not a whole number"),
    (lambda g: g.pagerank(resume=True), InputError, "resume needs checkpoint_dir"),
    (lambda g: g.pagerank(repeat=5), TypeError, "pagerank() has no option repeat; the program pregel has it"),
    (lambda g: g.pagerank(weighted=True), InputError, "weighted=True: the graph has no weights"),
    (lambda g: g.pagerank(output=""), InputError, "output: the value is empty"),
    (lambda g: g.bfs(), TypeError, "bfs() needs a source"),
    (lambda g: g.bfs(9), InputError, "source vertex 9 does not exist in chain:n=3"),
    (lambda g: g.bfs(0, parents="no"), TypeError, "parents is True or False, not 'no'"),
    (lambda g: g.bc(sources=[]), InputError, "sources is a list of at least one vertex"),
    (lambda g: g.wcc().top(), InputError, "top() compares numbers, and the column component holds vertices"),
    (lambda g: g.aggregate(values={0: 1}), InputError, "values has nothing for the vertex 1"),
    (lambda g: g.aggregate(values=dict.fromkeys(range(4), 1)), InputError, "values name a vertex twice, or one that"),
    (lambda g: g.aggregate(values=np.ones((3, 2))), InputError, "values are one finite number per vertex"),
    (lambda g: g.bfs("1\0"), ValueError, "holds a null character"),
    (lambda g: g.save(""), InputError, "cannot save the graph in '': that is no directory"),
    (lambda g: Graph.from_arrays("source", "target"), InputError, "source is 'source'; an array of vertices is wanted"),
    (lambda g: Graph.read("/no/such--file"), InputError, "/no/such--file"),
    (lambda g: Graph.generate("kron:scale=x"), InputError, "scale"),
    (lambda g: Graph.from_arrays([0, 1], [1]), InputError, "source has 2 elements, target 1"),
    (lambda g: Graph.from_arrays(np.array([0, -4]), [1, 2]), InputError, "source[1] is -4: ids are not negative"),
    (lambda g: Graph.from_arrays([0, "a"], [1, 2]), InputError, "source[1] is 'a'"),
    (lambda g: Graph.from_arrays([np.nan, "a"], ["b", "c"]), InputError, "unless keep_default_na=False"),
    (lambda g: Graph.from_arrays(["a", np.nan], ["b", "c"]), InputError, "unless keep_default_na=False"),
    (lambda g: Graph.from_arrays(["a", None], ["b", "c"]), InputError, "a vertex is None, while others have names"),
    (lambda g: Graph.from_arrays(np.ones(1), [1]), InputError, "source holds float64"),
    (lambda g: Graph.from_arrays([0], [1], [np.nan]), InputError, "weight[0] is nan: weights are finite"),
    (lambda g: Graph.from_arrays([0], [1], [-1]).sssp(0), superstep.Error, "negative"),
    (lambda g: Graph.from_pandas(pandas.DataFrame({"a": [1]})), InputError, "there is no column 'source', but 'a'"),
    (lambda g: Graph.from_scipy(np.ones((2, 2))), InputError, "a square sparse matrix is wanted"),
])
def test_refusals(call, error, line):
    graph = Graph.generate("chain:n=3")
    with pytest.raises(error, match=re.escape(line)) as raised:
        call(graph)
    assert "\n" not in str(raised.value) and " --" not in str(raised.value)
    assert len(graph.wcc()) == 3


def test_a_bad_file_is_refused_with_the_line_of_the_program(tmp_path):
    (tmp_path / "edges.txt").write_text("1 2\n3\n")
    with pytest.raises(InputError) as raised:
        Graph.read(tmp_path / "edges.txt")
    assert superstep_cli.run("pregel", "wcc", "--graph", tmp_path / "edges.txt").err == f"pregel: error: {raised.value}\n"


def test_docstrings_and_stubs_follow_the_table():
    stubs = ast.parse((pathlib.Path(superstep.__file__).parent / "_algorithms.pyi").read_text()).body[-1].body
    assert [stub.name for stub in stubs] == [name.replace("-", "_") for name in ALGORITHMS]
    for stub in stubs:
        method = getattr(Graph, stub.name)
        keywords = [argument.arg for argument in stub.args.args + stub.args.kwonlyargs]
        assert keywords == list(inspect.signature(method).parameters)
        assert all(f"\n{keyword} : " in method.__doc__ for keyword in keywords[1:])
    assert "damping : float\n    probability of following an edge (default: 0.85)" in Graph.pagerank.__doc__


def test_files_and_checkpoints_of_a_run(tmp_path, capfd):
    graph = Graph.generate(SPEC)
    saving = {"iterations": 12, "checkpoint_dir": tmp_path / "saved", "checkpoint_every": 4}
    with pytest.warns(superstep.UnfinishedWarning, match="stopped after 7 supersteps"):
        graph.pagerank(max_supersteps=7, **saving)
    with pytest.raises(InputError, match="damping was 0.85, now it is 0.5"):
        graph.pagerank(resume=True, damping=0.5, **saving)
    with pytest.raises(InputError, match="another graph"):
        Graph.generate(SPEC + ",seed=2").pagerank(resume=True, **saving)
    result = graph.pagerank(resume=True, metrics=tmp_path / "m.json", timeline=tmp_path / "t.json", **saving)
    assert result.report["resumed_from"] == 4
    assert result.values.tobytes() == graph.pagerank(iterations=12, threads=3).values.tobytes()
    assert json.loads((tmp_path / "m.json").read_text()) == result.report
    assert "compute" in (tmp_path / "t.json").read_text()
    assert capfd.readouterr().out == ""


def test_ctrl_c_ends_a_run_that_other_threads_watch(capfd, monkeypatch):
    """The thread could neither ask the live view nor send the signal if the run kept the interpreter's lock."""
    graph, seen = Graph.generate("kron:scale=10"), {}
    monkeypatch.setenv("SUPERSTEP_MONITOR_TOKEN", "the-token-of-this-test")
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]

    def watch():
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for _ in range(2000):
            time.sleep(0.01)
            try:
                seen.update(json.load(opener.open(f"http://127.0.0.1:{port}/status.json?token=the-token-of-this-test")))
            except OSError:
                continue
            seen["printed"] = seen.get("printed", "") + capfd.readouterr().err
            if "superstep" in seen["printed"]:
                break
        os.kill(os.getpid(), signal.SIGINT)

    threading.Thread(target=watch).start()
    with pytest.raises(KeyboardInterrupt):
        graph.pagerank(monitor=port, progress=True, iterations=10**9)
    assert seen["algorithm"] == "pagerank" and "superstep" in seen["printed"]
    assert graph.pagerank().values.sum() == pytest.approx(1)


@pytest.mark.parametrize("scale, work", [(24, "degree"), (17, "ktruss"), (17, "leiden")])
def test_ctrl_c_ends_a_long_phase(scale, work):
    """Generating the first graph, and the first rounds of the others, take many seconds. Times are the processor's."""
    before = signal.signal(signal.SIGPROF, signal.default_int_handler)
    start = time.process_time()
    signal.setitimer(signal.ITIMER_PROF, 1)
    try:
        with pytest.raises(KeyboardInterrupt):
            graph = Graph.generate(f"kron:scale={scale}")
            while True:
                getattr(graph, work)()
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGPROF, before)
    assert time.process_time() - start < 2.5
    if scale < 20:
        assert graph.pagerank(iterations=1).values.sum() == pytest.approx(1)


def test_the_default_threads_are_those_of_the_programs(monkeypatch, tmp_path):
    def threads(**options):
        Graph.generate("chain:n=9", **options).pagerank(metrics=tmp_path / "m.json")
        return json.loads((tmp_path / "m.json").read_text())["threads"]

    monkeypatch.delenv("SLURM_CPUS_PER_TASK", raising=False)
    monkeypatch.setenv("OMP_NUM_THREADS", "1")
    assert (threads(), threads(threads=None), threads(threads=3)) == (1, 1, 3)
    monkeypatch.setenv("SLURM_CPUS_PER_TASK", "1024")
    assert threads() == len(os.sched_getaffinity(0))


def test_threads_take_turns():
    graph, results = Graph.generate(SPEC), []
    threads = [threading.Thread(target=lambda: results.append(graph.pagerank().values.tobytes())) for _ in range(4)]
    for step in ("start", "join"):
        for thread in threads:
            getattr(thread, step)()
    assert results == [graph.pagerank().values.tobytes()] * 4
