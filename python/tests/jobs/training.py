"""Prints the bits of models with four workers, and checks that every strategy learns from the ranks' shares."""

import numpy as np

import superstep
from superstep import learn
from superstep._options import STRATEGIES

rank, size = superstep.rank(), superstep.size()
X = np.random.default_rng(3).normal(size=(300, 4))
y = np.array(["a", "b", "c"])[X[:, :3].argmax(axis=1)]
same = {"workers": 4, "epochs": 3, "random_state": 1}
models = [learn.Ridge(**same).fit(X, X @ [1, 2, 3, 4]).coef_, learn.SoftmaxRegression(strategy="sync", **same).fit(X, y).coef_,
          learn.MLPClassifier(5, **same).fit(X, y).coefs_[0]]
if rank == 0:
    print(*(model.tobytes().hex() for model in models))

mine = np.array_split(np.argsort(y, kind="stable"), size)[rank]  # a rank does not see all classes
for strategy in STRATEGIES:
    rows = mine if strategy in ("sync", "allreduce") else slice(rank, None, size)
    model = learn.SoftmaxRegression(strategy=strategy, epochs=20).fit(X[rows], y[rows])
    assert model.classes_.tolist() == ["a", "b", "c"] and model.score(X, y) > 0.9, (strategy, model.score(X, y))
    assert len(set(superstep.all_gather(model.coef_.tobytes()))) == 1
