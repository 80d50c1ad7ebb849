"""python3 networkx_suite.py [PYTEST OPTIONS]: NetworkX's own test files for every function of the backend.

NetworkX 3.2 and later send the calls to the backend themselves (NETWORKX_TEST_BACKEND). For earlier versions this script
puts the backend's functions in the place of NetworkX's. A call that the backend refuses is answered by NetworkX, so that
the rest of its test still runs; the reasons are counted, and each must be in docs/reference/networkx.md. Every function must have
answered a call.
"""

import collections
import functools
import os
import pathlib
import sys

os.environ.update(NETWORKX_TEST_BACKEND="superstep", NETWORKX_FALLBACK_TO_NX="True")

import networkx as nx
import pytest

import superstep.networkx as backend
from superstep.networkx.graph import NETWORKX_VERSION

FILES = """link_analysis/pagerank link_analysis/hits centrality/betweenness_centrality centrality/degree_centrality
centrality/closeness_centrality centrality/harmonic_centrality centrality/eigenvector_centrality centrality/katz_centrality
link_prediction components/biconnected bridges
components/connected components/weakly_connected components/strongly_connected core cluster matching mis dag
shortest_paths/unweighted shortest_paths/weighted shortest_paths/generic traversal/bfs tree/mst coloring/coloring
community/louvain community/leiden approximation/distance_measures""".split()
GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/networkx.md"
answered, refused = collections.Counter(), collections.Counter()


def counted(name, function, fallback=None):
    @functools.wraps(fallback or function)
    def call(*arguments, **keywords):
        try:
            result = function(*arguments, **keywords)
        except NotImplementedError as reason:
            refused[str(reason).partition("backend does not support ")[2]] += 1
            if fallback is None:
                raise
            return fallback(*arguments, **keywords)
        answered[name] += 1
        return result

    return call


def places_of(name):
    """The modules from which tests take a function of NetworkX, and its name there."""
    if name == "approximate_diameter":
        return [nx.approximation], "diameter"
    modules = [nx, nx.algorithms, nx.algorithms.centrality, nx.algorithms.community, nx.algorithms.coloring, nx.algorithms.dag]
    return [module for module in modules if hasattr(module, name)], name


class Plugin:
    @staticmethod
    def pytest_collection_modifyitems(items):
        backend.Backend.on_start_tests(items)


def main():
    wanted = []
    for name, function in backend.FUNCTIONS.items():
        modules, there = places_of(name)
        wanted += [name] if modules else []
        if NETWORKX_VERSION >= (3, 2):
            setattr(backend.Backend, name, staticmethod(counted(name, getattr(backend.Backend, name))))
            if name == "leiden_communities" and modules:  # its tests run for the backends that are listed there
                nx.community.leiden_communities.backends.add("superstep")
            continue
        for module in modules:
            setattr(module, there, counted(name, function, getattr(module, there)))
    algorithms = pathlib.Path(nx.algorithms.__file__).parent
    paths = [(algorithms / file).parent / f"tests/test_{pathlib.Path(file).name}.py" for file in FILES]
    code = pytest.main([*(str(path) for path in paths if path.exists()), "-q", "-rs", "-p", "no:cacheprovider",
                        "--disable-warnings", f"--rootdir={algorithms.parent}", *sys.argv[1:]], [Plugin])
    print(f"NetworkX {nx.__version__}: {len(answered)} functions of the backend answered {sum(answered.values())} calls")
    for reason, count in refused.most_common():
        print(f"  {count} left to NetworkX: {reason}")
    guide = " ".join(GUIDE.read_text(encoding="utf-8").split())
    problems = [f"no test has called {name}" for name in wanted if not answered[name]]
    problems += [f"the guide does not list: {words}" for words in [*refused, *backend.DIFFERING_TESTS, *backend.FUNCTIONS]
                 if words not in guide]
    print(*problems, sep="\n")
    return code or len(problems)


if __name__ == "__main__":
    sys.exit(main())
