"""The backend: NetworkX's own tests, and its functions as oracles on graphs that those tests do not have."""

import copy
import importlib.metadata
import inspect
import pathlib
import pickle
import random

import pytest

nx = pytest.importorskip("networkx")
pytest.importorskip("scipy")
import superstep
import superstep.networkx as backend
from superstep.networkx.graph import NETWORKX_VERSION


def test_the_tests_of_networkx(python):
    print(python(pathlib.Path(__file__).parent / "networkx_suite.py", timeout=120).out)


def test_entry_points():
    found = {point.group: point.load() for point in importlib.metadata.distribution("superstep-mpi").entry_points}
    assert found == {"networkx.plugins": backend.Backend, "networkx.backends": backend.Backend}


@pytest.mark.skipif(NETWORKX_VERSION < (3, 0), reason="NetworkX has backends since 3.0")
def test_dispatch(monkeypatch):
    graph = nx.karate_club_graph()
    assert nx.pagerank(backend.Graph(graph)) == pytest.approx(nx.pagerank(graph))
    if NETWORKX_VERSION >= (3, 2):
        monkeypatch.setattr(backend.Backend, "pagerank", lambda G, *_, **__: len(G))
        assert nx.pagerank(graph, backend="superstep") == 34


with_priority = pytest.mark.skipif(NETWORKX_VERSION < (3, 4), reason="NetworkX caches and falls back since 3.4")
COPIES = [copy.deepcopy, lambda graph: pickle.loads(pickle.dumps(graph))]


@pytest.mark.parametrize("copied", COPIES)
def test_a_copy_of_a_converted_graph(copied):
    converted = backend.Graph(nx.karate_club_graph())
    ranks = backend.pagerank(converted)
    assert backend.pagerank(copied(converted)) == ranks


@with_priority
@pytest.mark.parametrize("copied", COPIES)
def test_a_copy_of_a_graph_with_a_cached_conversion(copied):
    graph = nx.karate_club_graph()
    ranks = nx.pagerank(graph, backend="superstep")
    assert b"superstep.networkx" not in pickle.dumps(graph)
    assert nx.is_connected(copied(graph), backend="superstep")
    assert nx.pagerank(copied(graph), backend="superstep") == ranks


def test_unknown_arguments_are_left_to_networkx():
    for function in backend.FUNCTIONS.values():
        with pytest.raises(NotImplementedError, match="does not support unknown arguments: novelty"):
            function(nx.path_graph(3), novelty=1)
        with pytest.raises(NotImplementedError, match="does not support unknown arguments: number"):
            function(nx.path_graph(3), *[None] * len(inspect.signature(function).parameters))


def test_hits_converges_or_says_that_it_has_not():
    path = nx.path_graph(50)
    expected = nx.hits(path, max_iter=10**6, tol=1e-13)[1]
    assert nx.hits(path, max_iter=1, backend="superstep")[1] == pytest.approx(expected, abs=1e-7)
    with pytest.raises(nx.PowerIterationFailedConvergence):
        nx.hits(nx.path_graph(5000), max_iter=1, backend="superstep")


@pytest.mark.skipif(NETWORKX_VERSION < (3, 7), reason="keywords of NetworkX 3.7")
def test_method_and_metric():
    links, club = nx.gnp_random_graph(30, 0.2, seed=1, directed=True), nx.karate_club_graph()
    for options in ({}, {"method": "svd"}, {"normalized": False}):
        for answer in (nx.hits(links, backend="superstep", **options), nx.hits(backend.Graph(links), **options)):
            for ours, theirs in zip(answer, nx.hits(links, **options)):
                assert ours == pytest.approx(theirs, abs=1e-7)
    leiden = nx.community.leiden_communities
    assert nx.community.modularity(club, leiden(club, metric="modularity", seed=1, backend="superstep")) > 0.43
    with nx.config(fallback_to_nx=True):
        for graph in (club, links):
            assert leiden(backend.Graph(graph), seed=1) == leiden(graph, seed=1)


def test_which_calls_are_worth_a_conversion():
    small, large = nx.karate_club_graph(), nx.complete_graph(150)
    should_run = backend.Backend.should_run
    assert all(isinstance(should_run(name, (small,), {}), str) for name in backend.FUNCTIONS)
    assert should_run("triangles", (), {"G": large}) is True and should_run("betweenness_centrality", (large,), {}) is True
    for name, *arguments in (["triangles", 0], ["has_path", 0, 1], ["betweenness_centrality", 2], ["pagerank"]):
        assert isinstance(should_run(name, (large, *arguments), {}), str)


@with_priority
def test_priority(monkeypatch):
    monkeypatch.setattr(backend.Backend, "transitivity", lambda G: "ours")
    with nx.config.backend_priority(algos=["superstep"]):
        assert [nx.transitivity(nx.complete_graph(n)) for n in (5, 150)] == [1, "ours"]


@pytest.mark.parametrize("ranks", [1, 2])
def test_a_forked_pool(python, ranks):
    python("-c", f"""
import multiprocessing, networkx as nx, superstep.networkx as backend
if backend.NETWORKX_VERSION >= (3, 4):
    nx.config.backend_priority = ["superstep"]
graph = nx.complete_bipartite_graph(100, 100)

def in_child(graph):
    assert nx.transitivity(graph) == 0
    try:
        return backend.is_connected(graph)
    except NotImplementedError:
        return "refused"

for expected in (True if {ranks} == 1 else "refused", "refused"):  # before MPI has started, and after
    with multiprocessing.get_context("fork").Pool(1) as pool:
        assert pool.apply(in_child, [graph]) == expected
    assert nx.transitivity(graph) == backend.transitivity(graph)
""", ranks=ranks)


@pytest.mark.parametrize("cutoff", [-1, 0, 0.5, 1, 1.5, 2.0, 10**30, float("inf"), float("nan")])
def test_cutoff(cutoff):
    graph = nx.path_graph(5)
    names = [name for name, function in backend.FUNCTIONS.items() if "cutoff" in inspect.signature(function).parameters]
    assert names
    for weight in (1, 0.5):
        graph.add_edge(0, 1, weight=weight)
        for name in names:
            assert getattr(backend, name)(graph, 0, cutoff) == getattr(nx, name)(graph, 0, cutoff), name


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
    found = dict.fromkeys(paths, 0)
    for node, path in paths.items():
        for u, v in zip(path, path[1:]):
            found[node] += graph[u][v].get("weight", 1)  # from Python 3.12 on, sum() rounds differently
    assert found == lengths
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


def test_rounding_decides_between_routes_as_in_networkx():
    graph = nx.DiGraph()
    graph.add_weighted_edges_from([(1, 2, 0.1), (2, 4, 0.2), (1, 3, 0.15), (3, 4, 0.15)])
    for name in ("betweenness_centrality", "edge_betweenness_centrality"):
        expected = getattr(nx, name)(graph, weight="weight")
        assert getattr(backend, name)(backend.Graph(graph), weight="weight") == pytest.approx(expected)
    assert nx.betweenness_centrality(graph, weight="weight")[2] == 0
    assert superstep.Graph.from_networkx(graph, "weight").bc(weighted=True).to_dict() == {1: 0, 2: 0.5, 3: 0.5, 4: 0}


@pytest.mark.filterwarnings("error")
def test_parallel_edges_are_no_bridge():
    graph = nx.MultiGraph([(1, 2), (1, 2), (2, 3), (3, 4), (4, 3), (4, 4)])
    assert list(backend.bridges(backend.Graph(graph))) == list(nx.bridges(graph)) == [(2, 3)]
    assert set(backend.articulation_points(backend.Graph(graph))) == {2, 3}
