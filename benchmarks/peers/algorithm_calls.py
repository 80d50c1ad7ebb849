"""Each algorithm as Superstep, NetworKit and igraph call it. As a script, it times one of them in a process of its own.

  algorithm_calls.py LIBRARY ALGORITHM EDGES.npz OUTCOME.npz
"""

import dataclasses
import sys
import time
from collections.abc import Callable
from typing import Any

import numpy as np

SOURCES = 32

# What builds a graph, and for each algorithm what runs it and what then makes the answer of its outcome, if that is comparable.
Calls = tuple[Callable[[], Any], dict[str, tuple[Callable[[Any], Any], Callable[[Any], Any] | None]]]


@dataclasses.dataclass
class Case:
    answer: str  # `values` and `groups` by vertex, and a `number`, must agree; `scores` up to a linear map; a `quality` is shown
    directed: bool = False
    weighted: bool = False
    all_sources: bool = False  # takes time for each pair of a vertex and an edge
    ours: Callable[[Any], Any] = lambda result: result.values


def aggregate(name: str) -> Callable[[Any], Any]:
    return lambda result: result.report["aggregates"][name]


def without_unreached(distances: Any) -> Any:
    return np.where(np.asarray(distances, float) > 1e18, -1, distances)


CASES = {
    "pagerank": Case("scores", directed=True),
    "ppr": Case("scores", directed=True),
    "hits": Case("scores", directed=True),
    "eigenvector": Case("scores"),
    "katz": Case("scores", directed=True),
    "closeness": Case("scores", all_sources=True),
    "harmonic": Case("scores", all_sources=True),
    "bc": Case("scores", directed=True),  # without directions, igraph counts a pair of two sources twice
    "edge-bc": Case("number", all_sources=True, ours=lambda result: np.square(result["centrality"]).sum()),
    "similarity": Case("number", ours=lambda result: result["similarity"].sum()),
    "degree": Case("values"),
    "bfs": Case("values", ours=lambda result: without_unreached(np.asarray(result.values))),
    "sssp": Case("values", weighted=True, ours=lambda result: without_unreached(result.values)),
    "diameter": Case("number", ours=aggregate("diameter")),
    "wcc": Case("groups"),
    "scc": Case("groups", directed=True),
    "biconnected": Case("number", ours=aggregate("bridges")),
    "articulation": Case("number", ours=aggregate("articulation_points")),
    "toposort": Case("number", directed=True, ours=aggregate("levels")),
    "cdlp": Case("quality", ours=aggregate("modularity")),
    "louvain": Case("quality", ours=aggregate("modularity")),
    "leiden": Case("quality", ours=aggregate("modularity")),
    "triangles": Case("number", ours=aggregate("triangles")),
    "lcc": Case("values"),
    "kcore": Case("values"),
    "ktruss": Case("quality", ours=aggregate("largest_truss")),
    "msf": Case("number", weighted=True, ours=aggregate("forest_weight")),
    "matching": Case("quality", ours=lambda result: np.count_nonzero(result.values >= 0) / 2),
    "mis": Case("quality", ours=lambda result: result.values.sum()),
    "coloring": Case("quality", ours=lambda result: result.values.max() + 1),
    "random-walk": Case("quality", ours=len),
    "gcn": Case("quality", ours=len),
    "aggregate": Case("quality", ours=aggregate("sum")),
}


@dataclasses.dataclass
class Edges:
    """Of a simple graph with the vertices 0 to n - 1."""

    u: np.ndarray
    v: np.ndarray
    weights: np.ndarray

    def __post_init__(self) -> None:
        self.count = int(max(self.u.max(), self.v.max())) + 1
        self.source = int(np.bincount(self.u).argmax())
        self.sources = np.random.default_rng(1).choice(self.count, min(SOURCES, self.count), replace=False).tolist()

    def for_algorithm(self, name: str) -> "Edges":
        """For toposort, each edge leads to its larger end."""
        return Edges(np.minimum(self.u, self.v), np.maximum(self.u, self.v), self.weights) if name == "toposort" else self


def superstep_calls(edges: Edges, name: str) -> Calls:
    import superstep

    case, from_one = CASES[name], {"source": edges.source}
    options: dict[str, dict[str, Any]] = {
        "ppr": from_one, "bfs": from_one, "sssp": from_one, "bc": {"sources": edges.sources},
        "similarity": {"pairs": np.column_stack((edges.u, edges.v))}, "aggregate": {"values": np.ones(edges.count)}}
    superstep.Graph.from_arrays([0], [1]).degree()  # starts MPI

    def call(graph: Any) -> Any:
        result = getattr(graph, name.replace("-", "_"))(**options.get(name, {}))
        _ = result.values
        return result

    weights = edges.weights if case.weighted else None
    return lambda: superstep.Graph.from_arrays(edges.u, edges.v, weights, directed=case.directed), {name: (call, case.ours)}


def networkit_calls(edges: Edges, name: str) -> Calls:
    import networkit as nk

    case, ends, central = CASES[name], (edges.u.astype(np.uint64), edges.v.astype(np.uint64)), nk.centrality
    graphs: list[Any] = []

    def build() -> Any:
        graphs.append(nk.GraphFromCoo((edges.weights, ends) if case.weighted else ends, edges.count, weighted=case.weighted,
                                      directed=case.directed))
        return graphs[0]

    def scores(done: Any) -> Any:
        return done.scores()

    def distances(done: Any) -> Any:
        return without_unreached(done.getDistances())

    def groups(done: Any) -> Any:
        return done.getPartition().getVector()

    def modularity(done: Any) -> Any:
        return nk.community.Modularity().getQuality(done.getPartition(), graphs[0])

    def triangles(graph: Any) -> Any:
        graph.indexEdges()
        return nk.sparsification.TriangleEdgeScore(graph).run()

    return build, {
        "pagerank": (lambda g: central.PageRank(g, tol=1e-8, distributeSinks=central.SinkHandling.DistributeSinks).run(), scores),
        "eigenvector": (lambda g: central.EigenvectorCentrality(g).run(), None),  # it ends long before the scores have settled
        "katz": (lambda g: central.KatzCentrality(g, min(0.1, 0.9 / np.bincount(edges.v).max())).run(), scores),
        "closeness": (lambda g: central.Closeness(g, True, central.ClosenessVariant.GENERALIZED).run(), scores),
        "harmonic": (lambda g: central.HarmonicCloseness(g).run(), scores),
        "bc": (lambda g: central.EstimateBetweenness(g, SOURCES, parallel=True).run(), None),  # from other sources
        "degree": (lambda g: central.DegreeCentrality(g).run(), scores),
        "bfs": (lambda g: nk.distance.BFS(g, edges.source, storePaths=False).run(), distances),
        "sssp": (lambda g: nk.distance.Dijkstra(g, edges.source, storePaths=False).run(), distances),
        "diameter": (lambda g: nk.distance.Diameter(g, algo=nk.distance.DiameterAlgo.EXACT).run(), lambda done: done.getDiameter()[0]),
        "wcc": (lambda g: nk.components.ConnectedComponents(g).run(), groups),
        "scc": (lambda g: nk.components.StronglyConnectedComponents(g).run(), groups),
        "toposort": (nk.graphtools.topologicalSort, None),
        "cdlp": (lambda g: nk.community.PLP(g, maxIterations=10).run(), modularity),
        "louvain": (lambda g: nk.community.PLM(g).run(), modularity),
        "leiden": (lambda g: nk.community.ParallelLeiden(g).run(), modularity),
        "triangles": (triangles, lambda done: sum(done.scores()) / 3),
        "lcc": (lambda g: central.LocalClusteringCoefficient(g, turbo=True).run(), scores),
        "kcore": (lambda g: central.CoreDecomposition(g).run(), scores),
        "matching": (lambda g: nk.matching.SuitorMatcher(g, sortSuitor=False).run(), lambda done: done.getMatching().size(graphs[0])),
        "mis": (lambda g: nk.independentset.Luby().run(g), sum),
    }


def igraph_calls(edges: Edges, name: str) -> Calls:
    import igraph

    weights, pairs = edges.weights.tolist(), np.column_stack((edges.u, edges.v))
    listed = pairs.tolist() if name == "similarity" else []

    def levels(order: list[int]) -> int:
        level = np.zeros(edges.count, int)
        for edge in np.argsort(np.argsort(order)[edges.u], kind="stable"):
            level[edges.v[edge]] = max(level[edges.v[edge]], level[edges.u[edge]] + 1)
        return int(level.max()) + 1

    return lambda: igraph.Graph(edges.count, pairs, directed=CASES[name].directed), {
        "pagerank": (lambda g: g.pagerank(), list),
        "ppr": (lambda g: g.personalized_pagerank(reset_vertices=edges.source), list),
        "hits": (lambda g: (g.hub_score(), g.authority_score()), lambda both: both[1]),
        "eigenvector": (lambda g: g.eigenvector_centrality(), list),
        "harmonic": (lambda g: g.harmonic_centrality(), list),
        "bc": (lambda g: g.betweenness(sources=edges.sources), list),
        "edge-bc": (lambda g: g.edge_betweenness(), lambda values: np.square(values).sum()),
        "similarity": (lambda g: g.similarity_jaccard(pairs=listed, loops=False), sum),
        "degree": (lambda g: g.degree(), list),
        "bfs": (lambda g: g.distances(edges.source), lambda rows: without_unreached(rows[0])),
        "sssp": (lambda g: g.distances(edges.source, weights=weights), lambda rows: without_unreached(rows[0])),
        "wcc": (lambda g: g.connected_components(), lambda found: found.membership),
        "scc": (lambda g: g.connected_components(), lambda found: found.membership),
        "biconnected": (lambda g: g.bridges(), len),
        "articulation": (lambda g: g.articulation_points(), len),
        "toposort": (lambda g: g.topological_sorting(), levels),
        "leiden": (lambda g: g.community_leiden("modularity"), lambda found: found.modularity),
        "lcc": (lambda g: g.transitivity_local_undirected(mode="zero"), list),
        "kcore": (lambda g: g.coreness(), list),
        "msf": (lambda g: g.spanning_tree(weights=weights, return_tree=False), lambda chosen: edges.weights[chosen].sum()),
        "coloring": (lambda g: g.vertex_coloring_greedy(), lambda colours: max(colours) + 1),
    }


LIBRARIES = {"Superstep": superstep_calls, "NetworKit": networkit_calls, "igraph": igraph_calls}


def main(library: str, name: str, edges_file: str, outcome_file: str) -> None:
    """Writes nothing if the library lacks the algorithm."""
    build, calls = LIBRARIES[library](Edges(**np.load(edges_file)).for_algorithm(name), name)
    if name not in calls:
        return
    call, answer_of = calls[name]
    start = time.perf_counter()
    graph = build()
    built = time.perf_counter()
    outcome = call(graph)
    end = time.perf_counter()
    answer = np.asarray(answer_of(outcome) if answer_of else [])
    np.savez(outcome_file, alone=end - built, whole=end - start, answer=answer)


if __name__ == "__main__":
    main(*sys.argv[1:])
