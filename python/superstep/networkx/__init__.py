"""The backend "superstep" of NetworkX.

    nx.pagerank(G, backend="superstep")           # NetworkX 3.2 and later
    nx.pagerank(superstep.networkx.Graph(G))      # 3.0 and later; converts G once for all calls
    superstep.networkx.pagerank(G)                # any version from 2.8

The functions have the arguments and the definitions of NetworkX. What the kernels cannot answer raises
NotImplementedError with the reason, upon which NetworkX falls back to its own code if it is configured to.
Under mpirun every rank passes the whole graph, makes the same calls, and gets the whole answer.
"""

import functools
from typing import Any

from . import centrality, cuts, paths, similarity, structure  # they fill FUNCTIONS
from .graph import FUNCTIONS, NETWORKX_VERSION, SIGNATURES, Graph, obstacle
from .worthwhile import reason_to_decline

globals().update(FUNCTIONS)
__all__ = ["Backend", "Graph", *FUNCTIONS]

# NetworkX's tests that ask for more than its documentation promises.
DIFFERING_TESTS = {
    "test_strongly_connected.py::test_condensation_mapping_and_members": "expects components in the order of Tarjan's search",
    "test_dag.py::test_topological_sort6": "expects an error if the graph changes during the iteration",
    "test_mis.py::test_random_seed": "expects the set that NetworkX draws from a seed",
    "test_hits.py::test_hits_not_convergent": "expects no convergence where Lanczos' method has converged",
    "test_leiden.py::test_undirected_selfloops": "expects the communities that NetworkX draws from a seed",
    **{f"test_louvain.py::test_{name}": "expects the communities that NetworkX draws from a seed"
       for name in ("karate_club_partition", "none_weight_param", "undirected_selfloops", "multigraph")},
}


class Backend:
    """What NetworkX loads: the functions by name, and conversions."""

    @staticmethod
    def convert_from_nx(graph: Any, *_: Any, **__: Any) -> Graph:
        """Attributes are converted when a function asks for them."""
        return Graph(graph)

    @staticmethod
    def convert_to_nx(result: Any, **_: Any) -> Any:
        return result.graph if isinstance(result, Graph) else result

    @staticmethod
    def can_run(name: str, arguments: Any, keywords: Any) -> bool:
        """From 3.4 on NetworkX falls back after a NotImplementedError too, which shows the user the reason."""
        return NETWORKX_VERSION >= (3, 4) or obstacle(name, arguments, keywords) is None

    @staticmethod
    def should_run(name: str, arguments: Any, keywords: Any) -> Any:
        """True, or why not. Not asked for a converted graph, nor with backend="superstep"."""
        named = {**dict(zip(SIGNATURES[name].parameters, arguments)), **keywords}
        return reason_to_decline(name, named) or obstacle(name, arguments, keywords) or True

    @staticmethod
    def on_start_tests(items: list[Any]) -> None:
        import pytest

        for item in items:
            reason = DIFFERING_TESTS.get(f"{item.path.name}::{item.originalname}")
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


_DISPATCHED = dict(FUNCTIONS)
if NETWORKX_VERSION >= (3, 7):  # it has other defaults and types; direct calls keep theirs
    _DISPATCHED.update(
        hits=functools.partial(centrality.hits, method="power_iteration"),
        leiden_communities=functools.partial(structure.leiden_communities, metric="cpm"),
        maximal_independent_set=lambda *arguments, **keywords: set(structure.maximal_independent_set(*arguments, **keywords)))
for _name, _function in _DISPATCHED.items():
    setattr(Backend, _name, staticmethod(_function))
