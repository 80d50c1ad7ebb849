"""All-reduce and tables on three ranks, and mistakes that only several ranks can make."""

import importlib.util
import time

import numpy as np

import superstep
from superstep import Graph, InputError, Table, all_reduce

rank, size = superstep.rank(), superstep.size()


def raises(error, words, call):
    try:
        call()
    except error as raised:
        assert words in str(raised), raised
    else:
        raise AssertionError(f"nothing was raised: {words}")


for kind in ("f2", "f4", "f8", "i1", "i2", "i4", "i8", "u1", "u2", "u4", "u8"):
    for op, expected in {"sum": 9, "product": 15, "min": 1, "max": 5, "average": 3}.items():
        array = np.full((2, 3), 2 * rank + 1, kind)
        assert all_reduce(array, op) is array and (array == expected).all(), (kind, op)
assert (all_reduce(np.arange(10**6) << rank, "bit_or")[1], len(all_reduce(np.empty(0)))) == (7, 0)
addends = [1e100, 1.0, -1e100]
assert all_reduce(np.array(addends[rank]), exact=True) == 1
assert all_reduce(np.array(addends[rank]), reproducible=True, algorithm="chunked_ring") == 0
raises(InputError, "all_reduce of (1,) f64 by sum, automatic on rank 1", lambda: all_reduce(np.ones(rank)))
raises(InputError, "bit_or is for integers", lambda: all_reduce(np.ones(1), "bit_or"))
raises(InputError, "product", lambda: all_reduce(np.ones(1), "times"))
raises(InputError, "C-contiguous", lambda: all_reduce(np.ones(4)[::2]))
raises(InputError, "C-contiguous", lambda: all_reduce(np.ones((2, 2), order="CFC"[rank])))
assert all_reduce(np.ones(1)) == 3

# Element r counts the rounds of rank r. Rank 0 lets the others get as far ahead as they may, and then is slow.
for consistency, staleness in (("sync", None), ("ssp", 0), ("ssp", 2)):
    with Table(size, consistency=consistency, staleness=staleness) as table:
        leads = []
        while rank == 0 and consistency == "ssp" and table.pull()[1:].min() <= staleness:
            time.sleep(0.001)
        for clock in range(8):
            leads.append(clock - table.pull().min())
            time.sleep(0.02 * (rank == 0))
            table.push([1], first=rank)
            table.clock()
        assert max(superstep.all_gather(max(leads))) == (staleness or 0), (consistency, leads)
        assert table.finish().tolist() == [8] * size
with Table(1, consistency="async") as table:  # the others do all their rounds before rank 0 does one
    for _ in range(5 * (rank != 0)):
        table.pull(), table.push([1]), table.clock()
    superstep.barrier()
    assert table.pull() == 10
    raises(InputError, "do not lie in a table of 1", lambda: table.push([1, 2]))
raises(InputError, "closed", table.pull)
with Table(1, consistency="ssp", staleness=0, timeout=0.1) as table:
    if rank == 1:
        table.clock()
        raises(superstep.Error, "rank 0 is still at clock 0", table.pull)
    superstep.barrier()
with Table(1, consistency="ssp", staleness=1) as table:  # unequal numbers of rounds
    for _ in range(1 + 5 * rank):
        table.pull(), table.push([1]), table.clock()
    assert table.finish() == 18

graph = Graph.generate("chain:n=9")
raises(InputError, "ranks do different things", graph.wcc if rank else graph.pagerank)
raises(InputError, "wcc of graph 1 ", [graph, Graph.generate("star:n=9")][rank % 2].wcc)
raises(InputError, "damping is 0.6 on rank 0", lambda: graph.pagerank(damping=0.5 if rank else 0.6))
raises(InputError, "ids are not negative", lambda: Graph.from_arrays(np.array([1 - rank]), [1]))
raises(InputError, "differ in names", lambda: Graph.from_arrays(*[["a" if rank else 1]] * 2))
raises(InputError, "different edges", lambda: Graph.from_arrays([rank], [1], whole=True))
assert Graph.from_arrays([0], [1], whole=False).edge_count() == 3
program = {"send": lambda x, v: x, "fold": "sum", "apply": lambda x, received, v: x + 1, "iterations": 3}
raises(superstep.Error if rank != 1 else ZeroDivisionError, "division by zero",
       lambda: superstep.pregel(graph, lambda v: 1 / (rank - 1), **program))
raises(InputError, "differ in type", lambda: superstep.pregel(graph, lambda v: 1.0 if rank else 1, **program))
raises(InputError, "some ranks only", lambda: superstep.pregel(graph, 0, until=lambda v: rank == 2, **program))
assert graph.wcc().gather().values.tolist() == [0] * 9
Table(5, consistency="ssp")  # one that is never closed

if importlib.util.find_spec("networkx"):
    import networkx as nx

    nodes = [(i, i) for i in range(4)]
    assert Graph.from_networkx(nx.path_graph(nodes)).edge_count() == 3
    raises(InputError, "in the same order", lambda: Graph.from_networkx(nx.path_graph(nodes[::-1] if rank == 1 else nodes)))
