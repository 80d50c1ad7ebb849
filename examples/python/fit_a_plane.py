"""Two training loops with gradients from NumPy: on a parameter server with bounded staleness, and by all-reduce.

    mpirun -n 4 python3 fit_a_plane.py
"""

import numpy as np

import superstep

random = np.random.default_rng(superstep.rank())  # every rank has rows of its own
X = random.normal(size=(500, 3))
y = X @ [2.0, -1.0, 0.5] + random.normal(scale=0.01, size=500)


def gradient(weights):
    return X.T @ (X @ weights - y) / len(y)


with superstep.Table(3, consistency="ssp", staleness=3) as table:
    for _ in range(200):
        table.push(-0.1 / superstep.size() * gradient(table.pull()))
        table.clock()
    served = table.finish()

reduced = np.zeros(3)
for _ in range(200):
    reduced -= 0.1 * superstep.all_reduce(gradient(reduced), "average")

if superstep.rank() == 0:
    print("parameter server:", served.round(2), "all-reduce:", reduced.round(2))
