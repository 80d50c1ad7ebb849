"""The backend: NetworkX's own tests, and its functions as oracles on graphs that those tests do not have."""

import importlib.metadata
import pathlib
import random

import pytest

nx = pytest.importorskip("networkx")
pytest.importorskip("scipy")
import superstep.networkx as backend
from superstep.networkx.graph import NETWORKX_VERSION


def test_the_tests_of_networkx(python):
    print(python(pathlib.Path(__file__).parent / "networkx_suite.py", timeout=120).out)


def test_entry_points():
    found = {point.group: point.load() for point in importlib.metadata.distribution("superstep").entry_points}
    assert found == {"networkx.plugins": backend.Backend, "networkx.backends": backend.Backend}


@pytest.mark.skipif(NETWORKX_VERSION < (3, 0), reason="NetworkX has backends since 3.0")
def test_dispatch(monkeypatch):
    graph = nx.karate_club_graph()
    assert nx.pagerank(backend.Graph(graph)) == pytest.approx(nx.pagerank(graph))
    if NETWORKX_VERSION >= (3, 2):
        monkeypatch.setattr(backend.Backend, "pagerank", lambda G, *_, **__: len(G))
        assert nx.pagerank(graph, backend="superstep") == 34


def awkward(kind, loops):
    """Nodes of mixed types in no order, some of them isolated; weights that repeat, are 0, or are missing."""
    draw = random.Random(4)
    nodes = [*range(-5, 10), *"abcdefgh", (1, 2), 0.5, frozenset()]
    draw.shuffle(nodes)
    graph = kind()
    graph.add_nodes_from([*nodes, "alone"])
    graph.add_edge("x", "y")
    for _ in range(75):
        u, v = draw.sample(nodes, 2)
        graph.add_edge(u, v, **draw.choice([{}, {"weight": draw.randrange(4)}, {"weight": draw.random()}]))
    graph.add_edges_from((node, node) for node in nodes[:3 * loops])
    return graph


def comparable(answer):
    if isinstance(answer, nx.Graph):
        return set(answer), {(frozenset((u, v)), str(data)) for u, v, data in answer.edges(data=True)}
    if isinstance(answer, tuple):
        return tuple(map(comparable, answer))
    if hasattr(answer, "__next__"):
        items = list(answer)
        return set(map(frozenset, items)) if items and isinstance(items[0], set) else items
    return answer


CALLS = [("pagerank", {}), ("pagerank", {"weight": None, "alpha": 0.5, "tol": 1e-3}),
         ("pagerank", {"personalization": {"a": 1, 3: 2}, "dangling": {"b": 1}, "nstart": {0: 1}}),
         ("betweenness_centrality", {}), ("betweenness_centrality", {"normalized": False, "endpoints": True}),
         *(("betweenness_centrality", {"k": 7, "seed": 3, "normalized": normalized, "endpoints": endpoints})
           for normalized in (False, True) for endpoints in (False, True)),
         *((name, {}) for name in """degree_centrality in_degree_centrality out_degree_centrality connected_components
           weakly_connected_components strongly_connected_components number_strongly_connected_components core_number
           k_core k_shell k_crust clustering average_clustering transitivity minimum_spanning_edges
           maximum_spanning_edges minimum_spanning_tree""".split()),
         *((name, {"source": "a"}) for name in """single_source_shortest_path_length single_source_dijkstra_path_length
           single_source_bellman_ford_path_length descendants ancestors""".split()),
         ("single_source_dijkstra_path_length", {"source": "a", "cutoff": 1}),
         ("shortest_path_length", {"target": "a", "weight": "weight"}), ("has_path", {"source": "a", "target": "x"}),
         ("descendants_at_distance", {"source": "a", "distance": 2})]


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("loops", [False, True])
@pytest.mark.parametrize("kind", [nx.Graph, nx.DiGraph, nx.MultiGraph, nx.MultiDiGraph])
def test_the_answers_of_networkx(kind, loops):
    graph = awkward(kind, loops)
    converted, compared = backend.Graph(graph), 0
    calls = CALLS + [("triangles", {})] * (kind is nx.Graph) + [("k_truss", {"k": 3})] * (not loops)
    for name, options in calls:
        try:
            expected = comparable(getattr(nx, name)(graph, **options))
        except nx.NetworkXException as error:
            with pytest.raises(type(error)):
                getattr(backend, name)(converted, **options)
            continue
        try:
            answer = comparable(getattr(backend, name)(converted, **options))
        except NotImplementedError:
            assert graph.is_directed(), name
            continue
        assert answer == (pytest.approx(expected, abs=1e-12) if isinstance(answer, (dict, float)) else expected), name
        compared += 1
    assert compared >= 20


def test_a_view_of_a_multigraph():
    graph = nx.MultiGraph([(0, 1), (0, 1), (1, 2), (0, 2), (2, 3)]).edge_subgraph([(0, 1, 1), (2, 3, 0)])
    assert backend.degree_centrality(graph) == nx.degree_centrality(graph)


@pytest.mark.filterwarnings("ignore")
def test_answers_that_are_one_of_many():
    graph = awkward(nx.Graph, loops=False)
    lengths = nx.single_source_dijkstra_path_length(graph, "a")
    paths = backend.single_source_dijkstra_path(graph, "a")
    assert {node: sum(graph[u][v].get("weight", 1) for u, v in zip(path, path[1:])) for node, path in paths.items()} == lengths
    assert all((path[0], path[-1]) == ("a", node) for node, path in paths.items())
    assert nx.is_maximal_matching(graph, backend.maximal_matching(graph))
    chosen = backend.maximal_independent_set(graph, ["a"], seed=1)
    assert "a" in chosen and nx.is_dominating_set(graph, chosen) and not graph.subgraph(chosen).edges
    club = nx.karate_club_graph()
    for communities in (backend.louvain_communities, backend.leiden_communities):
        assert nx.community.modularity(club, communities(club, seed=1)) > 0.43
        assert len(communities(club, resolution=4, seed=1)) > len(communities(club, seed=1))
    links = nx.gnp_random_graph(30, 0.2, seed=1, directed=True)
    for ours, theirs in zip(backend.hits(links), nx.hits(links)):
        assert ours == pytest.approx(theirs, abs=1e-8)


def test_every_rank_gets_the_whole_answer(python):
    python("-c", """
import networkx as nx, superstep, superstep.networkx as backend
graph = nx.les_miserables_graph()
assert backend.core_number(graph) == nx.core_number(graph)
assert list(backend.minimum_spanning_edges(graph)) == list(nx.minimum_spanning_edges(graph))
answers = superstep.all_gather([backend.pagerank(graph), backend.louvain_communities(graph)])
assert answers[0] == answers[1] and len(answers[0][0]) == len(graph)
""", ranks=2)
