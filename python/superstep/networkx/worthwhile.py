"""Which calls repay the conversion of their graph. NetworkX asks when it chooses by `backend_priority`.

Converting costs about two of NetworkX's searches, and a run of a kernel a few milliseconds on any graph. The listed
functions are well over twice as fast with the conversion (benchmarks/run.py python networkx).
"""

from __future__ import annotations

import itertools
from collections.abc import Mapping
from typing import Any

_COSTLY = "triangles clustering average_clustering transitivity k_truss louvain_communities leiden_communities"
_LINEAR = """pagerank hits betweenness_centrality edge_betweenness_centrality eigenvector_centrality katz_centrality
    core_number k_core k_shell k_crust maximal_independent_set
    minimum_spanning_edges maximum_spanning_edges minimum_spanning_tree maximum_spanning_tree"""
LEAST_EDGES = {**dict.fromkeys(_COSTLY.split(), 10_000), **dict.fromkeys(_LINEAR.split(), 100_000)}
LEAST_EDGES.update(closeness_centrality=10_000, harmonic_centrality=10_000)
LEAST_SOURCES = 8  # of a sample for betweenness; with more, fewer edges suffice


def _has_edges(graph: Any, least: int) -> bool:
    """Counts no further than needed: number_of_edges() visits all nodes."""
    arcs = least if graph.is_directed() else 2 * least
    if len(graph) ** 2 < arcs:
        return False
    return any(total >= arcs for total in itertools.accumulate(len(row) for _, row in graph.adjacency()))


def reason_to_decline(name: str, arguments: Mapping[str, Any]) -> str | None:
    """Why NetworkX's own code is likely to be faster for a call with these arguments, by name; or None."""
    if name not in LEAST_EDGES or arguments.get("core_number") is not None:
        return "converting the graph would cost about as much as the call"
    if name != "maximal_independent_set" and any(arguments.get(some) is not None for some in ("nodes", "nbunch", "u", "sources")):
        return "the backend would compute all nodes, not just the requested ones"
    graph, least = arguments["G"], LEAST_EDGES[name]
    if name.endswith("betweenness_centrality"):
        sources = arguments.get("k") or len(graph)
        if sources < LEAST_SOURCES:
            return f"there are fewer than {LEAST_SOURCES} sources"
        least = max(least * LEAST_SOURCES // sources, min(LEAST_EDGES.values()))
    return None if _has_edges(graph, least) else f"the graph has fewer than {least} edges"
