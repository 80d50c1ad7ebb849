"""PageRank as a vertex program on NumPy arrays.

    mpirun -n 4 python3 pagerank.py
"""

import numpy as np

import superstep


def pagerank(graph, damping=0.85, tolerance=1e-9, **options):
    return superstep.pregel(
        graph, lambda v: 1 / v.total,
        send=lambda rank, v: rank / np.maximum(v.out_degree, 1),
        fold="sum",
        apply=lambda rank, received, v: (1 - damping) / v.total + damping * (received + v.aggregates["dangling"] / v.total),
        aggregate={"dangling": ("sum", lambda rank, v: rank[v.out_degree == 0]),
                   "change": ("max", lambda rank, v: np.abs(rank - v.previous))},
        until=lambda v: v.aggregates["change"] < tolerance, **options)


if __name__ == "__main__":
    best = pagerank(superstep.Graph.generate("kron:scale=12")).top(3)
    if superstep.rank() == 0:
        print(best)
