"""Link prediction by the definitions of NetworkX."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import networkx as nx  # type: ignore[import-untyped]
import numpy as np

from .graph import NETWORKX_VERSION, Graph, drawn, offered, refuse_if


def _scores(G: Graph, ebunch: Any, measure: str) -> Iterator[tuple[Any, Any, float]]:
    refuse_if(G.loops().any(), "similarity in a graph with self-loops")
    pairs = drawn(list(nx.non_edges(G.graph))) if ebunch is None else list(ebunch)  # their order is that of a set
    for node in (node for pair in pairs for node in pair if node not in G):
        raise (nx.NodeNotFound if NETWORKX_VERSION >= (3, 3) else nx.NetworkXError)(f"Node {node} not in G.")
    if not pairs:
        return iter(())
    ends = np.array([(G.index[u], G.index[v]) for u, v in pairs], np.int64)
    found = G.form().similarity(measure=measure, pairs=ends).gather()
    rows = np.searchsorted(found.vertices * len(G) + found["to"], ends[:, 0] * len(G) + ends[:, 1])
    return ((u, v, score) for (u, v), score in zip(pairs, found.values[rows].tolist()))


@offered(not_for=["directed", "multigraph"])
def jaccard_coefficient(G: Graph, ebunch: Any = None) -> Iterator[tuple[Any, Any, float]]:
    """As networkx.jaccard_coefficient."""
    return _scores(G, ebunch, "jaccard")


@offered(not_for=["directed", "multigraph"])
def adamic_adar_index(G: Graph, ebunch: Any = None) -> Iterator[tuple[Any, Any, float]]:
    """As networkx.adamic_adar_index."""
    return _scores(G, ebunch, "adamic-adar")
