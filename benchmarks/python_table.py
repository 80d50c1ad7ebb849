"""The NetworkX backend, against NetworkX. Competitors take turns, and figures are medians."""

import sys
import time
import warnings
from functools import partial

import numpy as np

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import generate
from runner.rounds import alternate, median_of, seconds_of
from runner.tables import print_head, print_row

SLOW = 2  # seconds; what takes longer is measured once


def complete(work):
    answer = work()
    return list(answer) if hasattr(answer, "__next__") else answer


def times_of(works, rounds, first_clock):
    """Median seconds of functions without arguments."""
    runs = [partial(seconds_of, partial(complete, work), first_clock if work is works[0] else time.perf_counter)
            for work in works]
    return map(median_of, alternate(rounds, runs, once_if=lambda seconds: seconds > SLOW))


def short(number):
    return f"{number:.0f}" if number >= 9.95 else f"{number:#.2g}"


def generated(options, scale):
    """A text file of a Kronecker graph with weights, and its columns."""
    path = f"{options.work}/edges.txt"
    generate(options, f"kron:scale={scale},weights=int", path)
    source, target, weight = np.loadtxt(path, np.int64).T
    return np.ascontiguousarray(source), np.ascontiguousarray(target), weight.astype(float)


def networkx(options):
    import networkx as nx

    import superstep.networkx as backend

    source, target, weight = generated(options, options.scale)
    edges = list(zip(source.tolist(), target.tolist(), weight.astype(int).tolist()))
    undirected, plain, directed = nx.Graph(), nx.Graph(edge[:2] for edge in edges), nx.DiGraph()
    undirected.add_weighted_edges_from(edges)
    directed.add_edges_from((u, v) if w % 2 else (v, u) for u, v, w in edges)
    connected = plain.subgraph(max(nx.connected_components(plain), key=len)).copy()
    hub, far = int(np.bincount(source).argmax()), list(connected)[-1]
    arguments = {"betweenness_centrality": {"k": 8, "seed": 1}, "k_truss": {"k": 3}, "node_connected_component": {"n": hub},
                 "descendants_at_distance": {"source": hub, "distance": 2}, "greedy_color": {"strategy": "random_sequential"}}
    # With their defaults these take quadratic time, or diverge.
    pairs = {"ebunch": list(plain.edges)[::100]}
    arguments |= {"edge_betweenness_centrality": {"k": 8, "seed": 1}, "closeness_centrality": {"u": hub},
                  "harmonic_centrality": {"sources": [hub]}, "jaccard_coefficient": pairs, "adamic_adar_index": pairs,
                  "katz_centrality": {"alpha": 0.9 / max(degree for _, degree in plain.degree)}}
    acyclic = nx.DiGraph(sorted(edge) for edge in plain.edges)
    print_head("function", "NetworkX, ms", "speed-up with conversion", "speed-up on a converted graph")
    for name, ours in backend.FUNCTIONS.items():
        theirs = (nx.approximation.diameter if name == "approximate_diameter" else
                  getattr(nx, name, None) or getattr(nx.community, name, None))
        if name == "leiden_communities" or name not in (options.only or [name]):  # NetworkX has no Leiden of its own
            continue
        if name == "edge_betweenness_centrality" and nx.__version__.startswith("2."):  # its sampling fails from Python 3.11 on
            continue
        has = ours.__wrapped__.__code__.co_varnames[:ours.__wrapped__.__code__.co_argcount]
        given = arguments.get(name) or {key: value for key, value in (("source", hub), ("target", far)) if key in has}
        graph = (connected if name == "approximate_diameter" else
                 acyclic if "topological" in name or "acyclic" in name else
                 directed if any(word in name for word in ("in_degree", "out_degree", "weakly", "strongly", "hits")) else
                 undirected if any(word in name for word in ("dijkstra", "bellman", "spanning", "pagerank")) else plain)
        converted = backend.Graph(graph)
        ours(converted, **given)
        # NetworkX computes on one thread. Its processor time does not grow with other load, which would flatter us.
        their_time, cold, warm = times_of([lambda: theirs(graph, **given), lambda: ours(graph, **given),
                                           lambda: ours(converted, **given)], options.rounds, time.thread_time)
        print_row(f"`{name}`", short(their_time * 1e3), short(their_time / cold), short(their_time / warm))


def prepare(options):
    """Imports the package that was built with the programs."""
    sys.path.insert(0, str(options.bin.parent / "python"))
    warnings.simplefilter("ignore")  # of the competitors


BENCHMARK = Benchmark(__doc__, {
    networkx: "each function of the backend beside NetworkX (python3-networkx)",
}, "graphgen superstep_python", [
    Option("--scale", 14, "of the Kronecker graph"),
    Option("--only", None, "these rows alone", nargs="+", metavar="NAME"),
    ROUNDS,
], prepare=prepare)

if __name__ == "__main__":
    BENCHMARK.main()
