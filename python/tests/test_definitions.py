"""With default arguments, an algorithm gives the value of NetworkX, or raises."""

import pytest
from superstep import Error, Graph, InputError, vertex_program

nx = pytest.importorskip("networkx")
pd = pytest.importorskip("pandas")
pytestmark = pytest.mark.filterwarnings("error::UserWarning")
MUTUAL = [1, 2, 2, 3], [2, 1, 3, 2]


def test_sources_are_a_set():
    graph = Graph.from_arrays([1, 2, 4], [2, 3, 5])
    for sources in [1, 4], {1: 0.5, 4: 2}:
        assert graph.bfs(sources=sources).to_dict() == {1: 0, 2: 1, 3: 2, 4: 0, 5: 1}


def test_mutual_edges_and_loops_count_twice():
    assert Graph.from_arrays(*MUTUAL).kcore().to_dict() == {1: 2, 2: 2, 3: 2}
    assert Graph.from_arrays([1, 1], [1, 2], directed=False).degree().to_dict() == {1: 3, 2: 1}


def test_opposite_rows_are_one_edge(tmp_path):
    theirs = nx.gnm_random_graph(40, 400, 1, directed=True)
    nx.write_edgelist(theirs, tmp_path / "g.txt", data=False)
    for ours in Graph.from_arrays(*zip(*theirs.edges), directed=False), Graph.read(tmp_path / "g.txt", directed=False):
        assert ours.degree().to_dict() == dict(theirs.to_undirected().degree)
    assert Graph.from_arrays(*MUTUAL, directed=False, multi_edges="keep").degree().to_dict() == {1: 2, 2: 4, 3: 2}
    assert Graph.from_networkx(nx.MultiGraph([(1, 2), (2, 1)])).degree().to_dict() == {1: 2, 2: 2}


@pytest.mark.parametrize("last, degrees", [((8, 7), (2, 2)), ((7, 8), (3, 3)), ((7, 7), (4, 2))])
def test_one_opposite_row_among_many_is_found(last, degrees):
    edges = [*((v, v + 1) for v in range(50_000)), (50_000, 0), last]
    found = Graph.from_arrays(*zip(*edges, strict=True), directed=False).degree().to_dict()
    assert (found[7], found[8]) == degrees


def test_opposite_rows_that_differ_are_refused_where_that_matters():
    graph = Graph.from_arrays(*MUTUAL, [5.0, 3.0, 1.0, 1.0], directed=False)
    assert graph.sssp(1).to_dict() == {1: 0, 2: 3, 3: 4}
    for each in graph, graph.subgraph([1, 2]):
        with pytest.raises(InputError, match="different weights"):
            each.pagerank()
    table = pd.DataFrame({"source": [1, 2], "target": [2, 1], "year": [1990, 2020]})
    with pytest.raises(InputError, match="columns of the edges"):
        Graph.from_pandas(table, directed=False, edge_columns=["year"]).edges(["year"])


def test_each_row_has_its_own_columns(tmp_path):
    table = pd.DataFrame({"source": list("abbd"), "target": list("bace"), "year": [1990, 2020, 2000, 2010]})
    table.to_csv(tmp_path / "g.csv", index=False)
    for graph in Graph.from_pandas(table, directed=False, edge_columns=["year"]), Graph.read(tmp_path / "g.csv", directed=False):
        assert sorted(graph.edges(["year"])["year"]) == [1990, 2000, 2010, 2020]
        core = graph.largest_component()
        assert core.degree().to_dict() == {"a": 1, "b": 2, "c": 1}
        assert sorted(core.edges(["year"])["year"]) == [1990, 2000, 2020]

        @vertex_program(value=int, edge_columns={"year": int}, compiled=False)
        def years(vertex, messages, context):
            vertex.value = sum(edge.year for edge in vertex.edges)
            vertex.vote_to_halt()

        assert years(core).to_dict() == {"a": 4010, "b": 6010, "c": 2000}


def test_a_bipartite_graph_is_undirected():
    table = pd.DataFrame({"user": [1, 1, 2, 2], "item": [1, 2, 2, 3]})
    assert Graph.from_pandas(table, "user", "item", bipartite=True).bfs("user:1").to_dict()["item:3"] == 3
    assert Graph.from_pandas(table, "user", "item", bipartite=True, directed=True).directed


def test_the_diameter_is_that_of_the_widest_component():
    graph = Graph.from_networkx(nx.disjoint_union(nx.star_graph(8), nx.path_graph(6)))
    assert graph.diameter().report["aggregates"]["diameter"] == 5
    assert graph.diameter(variant="lower-bound").report["aggregates"]["diameter"] == 2


def test_labels_settle():
    assert len(set(Graph.from_arrays([1, 3], [2, 4], directed=False).cdlp().to_dict().values())) == 2


def test_questions_without_an_answer(tmp_path):
    with pytest.raises(InputError, match="largest eigenvalue is 0"):
        Graph.from_arrays([0, 1], [1, 2]).eigenvector()
    for _ in "computed", "restored":
        with pytest.raises(Error, match="3 of 4 vertices have no level, as the graph has a cycle: b -> c -> b$") as failure:
            Graph.from_arrays(["a", "b", "c", "c"], ["b", "c", "b", "d"]).toposort(checkpoint_dir=tmp_path, resume=True)
        assert failure.value.result.to_dict("next_in_cycle")["b"] == "c"
