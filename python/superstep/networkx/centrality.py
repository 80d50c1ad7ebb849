"""Centralities by the definitions of NetworkX."""

from __future__ import annotations

import warnings

import networkx as nx
import numpy as np

from ..program import pregel
from ..result import UnfinishedWarning
from .graph import NETWORKX_VERSION, Graph, drawn, offered, random_state, refuse_if


def _shares(G: Graph, given) -> np.ndarray:
    """A distribution over the vertices; uniform if none is given."""
    if given is None:
        return np.full(len(G), 1 / len(G))
    shares = np.array([given.get(node, 0) for node in G], np.float64)
    if shares.sum() == 0:
        raise ZeroDivisionError("the values of personalization, nstart or dangling add up to 0")
    return shares / shares.sum()


@offered()
def pagerank(G, alpha=0.85, personalization=None, max_iter=100, tol=1e-06, nstart=None, weight="weight", dangling=None):
    """As networkx.pagerank: the same iterates, until the sum of all changes is below len(G) * tol."""
    if len(G) == 0:
        return {}
    start, jump = _shares(G, nstart), _shares(G, personalization)
    spread = jump if dangling is None else _shares(G, dangling)
    weighted = G.is_weighted(weight)
    out_weight = np.bincount(G.arcs[0], G.weights(weight)[0] if weighted else None, len(G))
    share = np.divide(1, out_weight, out=np.zeros(len(G)), where=out_weight != 0)

    def update(rank, received, v):
        return alpha * (received + v.aggregates["dangling"] * spread[v.ids]) + (1 - alpha) * jump[v.ids]

    result = pregel(G.form(weight), lambda v: start[v.ids], send=lambda rank, v: rank * share[v.ids],
                    along="times" if weighted else None, fold="sum", apply=update,
                    aggregate={"dangling": ("sum", lambda rank, v: rank[share[v.ids] == 0]),
                               "change": ("sum", lambda rank, v: np.abs(rank - v.previous))},
                    iterations=max(max_iter, 0), until=lambda v: v.aggregates["change"] < len(G) * tol)
    change = result.report["aggregates"]["change"]  # None if it is not finite
    if max_iter < 1 or change is None or not change < len(G) * tol:
        raise nx.PowerIterationFailedConvergence(max_iter)
    return G.by_node(result.gather().values)


@offered()
def hits(G, max_iter=100, tol=1e-08, nstart=None, normalized=True, *, method="svd"):
    """As networkx.hits. Each of max_iter stands for 100 updates here; `method` decides the scale unless `normalized`."""
    refuse_if(method not in ("svd", "power_iteration"), "hits by another method than svd or power_iteration")
    if len(G) == 0:
        return {}, {}
    refuse_if(G.is_weighted("weight"), "hits with weights")
    refuse_if(nstart is not None and len(set(nstart.values())) > 1, "hits from start values that differ")
    if nstart is not None and method == "power_iteration" and not all(nstart.get(node) for node in G):
        raise nx.NetworkXError("nstart must have a value for every node, and its values must not sum to zero")
    refuse_if(len(G.arcs[0]) == 0, "hits without edges")
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", UnfinishedWarning)
        result = G.form().hits(tolerance=max(tol / 100, 1e-15), max_supersteps=200 * max(max_iter, 0) + 1).gather()
    if result.report["cut_short"]:
        raise nx.PowerIterationFailedConvergence(max_iter)
    authority = result["authority"]
    source, target = G.arcs
    hub = np.bincount(source, authority[target], len(G))  # NetworkX does not scale these to length 1
    if normalized:
        hub, authority = hub / hub.sum(), authority / authority.sum()
    elif method == "power_iteration":
        hub, authority = hub / hub.max(), authority / authority.max()
    return G.by_node(hub), G.by_node(authority)


@offered()
def betweenness_centrality(G, k=None, normalized=True, weight=None, endpoints=False, seed=None):
    """As networkx.betweenness_centrality, with the same sample of k sources for a seed."""
    refuse_if(G.is_weighted(weight), "betweenness with weights")
    refuse_if(endpoints and G.is_directed(), "betweenness with the endpoints of a directed graph")
    n = len(G)
    if n == 0:
        return {}
    if k == 0:
        raise ZeroDivisionError("k is 0: a sample needs a source")
    sources = None if k in (None, n) else drawn(random_state(seed).sample(range(n), k))
    is_source = np.ones(n) if sources is None else np.bincount(sources, minlength=n)
    dependency = G.form(as_arcs=True).bc(sources=sources).gather().values  # summed over ordered pairs
    if endpoints:
        component = G.form().wcc().gather().values
        others = np.bincount(component)[component] - 1
        dependency += is_source * others + np.bincount(component, is_source)[component] - is_source
    ends = n if endpoints else n - 1  # of the paths that a vertex can lie on
    if ends < 2:
        return G.by_node(dependency)
    if sources is not None and NETWORKX_VERSION >= (3, 5) and not endpoints:  # a source lies on no path of its own
        counted = k - is_source
        dependency *= np.divide(ends, counted, out=np.full(n, np.nan), where=counted != 0)
    elif sources is not None and (normalized or not G.is_directed() or NETWORKX_VERSION >= (3, 5)):
        dependency *= n / k
    return G.by_node(dependency / (ends * (ends - 1) if normalized else 1 if G.is_directed() else 2))


def _degree_share(G: Graph, column: str) -> dict:
    if len(G) <= 1:
        return dict.fromkeys(G, 1)
    degrees = G.form().degree().gather()[column]
    return G.by_node((degrees if G.is_directed() else degrees + G.loops()) * (1 / (len(G) - 1)))


@offered()
def degree_centrality(G):
    """As networkx.degree_centrality."""
    return _degree_share(G, "degree")


@offered(not_for=["undirected"])
def in_degree_centrality(G):
    """As networkx.in_degree_centrality."""
    return _degree_share(G, "in_degree")


@offered(not_for=["undirected"])
def out_degree_centrality(G):
    """As networkx.out_degree_centrality."""
    return _degree_share(G, "out_degree")
