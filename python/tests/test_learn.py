"""The estimators: scikit-learn's own checks, and its solvers as oracles."""

import os
import signal
import threading

import numpy as np
import pytest

pytest.importorskip("sklearn")
from scipy import sparse
from sklearn import datasets, linear_model, preprocessing
from sklearn.utils.estimator_checks import check_estimator

import superstep
from superstep import learn


@pytest.mark.parametrize("name", learn.__all__)
def test_check_estimator(name):
    check_estimator(getattr(learn, name)())


def test_sparse_features_far_from_zero():
    X = np.random.default_rng(0).normal(size=(200, 3))
    y, shifted = X @ [1, 2, 3] + 5, sparse.csr_matrix(X + 50)
    assert learn.Ridge(random_state=1).fit(shifted, y).score(shifted, y) > 0.999


@pytest.mark.parametrize("form", [np.asarray, sparse.csr_matrix])
@pytest.mark.parametrize("ours, theirs, data", [
    (learn.Ridge(500, epochs=400), linear_model.Ridge(500), datasets.load_diabetes),
    (learn.LogisticRegression(0.05, epochs=400), linear_model.LogisticRegression(C=0.05), datasets.load_breast_cancer),
    (learn.SoftmaxRegression(0.05, epochs=400), linear_model.LogisticRegression(C=0.05), datasets.load_wine),
])
def test_the_minimum_of_scikit_learn(ours, theirs, data, form):
    X, y = data(return_X_y=True)
    X = preprocessing.scale(X) * 2 + (5 if form is np.asarray else 0)
    ours.set_params(random_state=0).fit(form(X), y)
    theirs.set_params(tol=1e-9, max_iter=5000).fit(X, y)
    assert np.abs(ours.coef_ - theirs.coef_).max() < 0.06 * np.abs(theirs.coef_).max()
    assert ours.score(form(X), y) == pytest.approx(theirs.score(X, y), abs=0.01)


def test_a_network_reads_digits_it_has_not_seen():
    X, y = datasets.load_digits(return_X_y=True)
    model = learn.MLPClassifier((64, 32), random_state=0).fit(X[::2] / 16, y[::2])
    assert [weights.shape for weights in model.coefs_] == [(64, 64), (64, 32), (32, 10)]
    assert model.score(X[1::2] / 16, y[1::2]) > 0.93
    loss = -np.log(model.predict_proba(X[::2] / 16)[np.arange(899), y[::2]]).mean()
    assert loss == pytest.approx(model.report_["train_loss"], rel=1e-3)  # NumPy's forward pass is the library's


def test_same_bits_on_any_number_of_ranks(python):
    assert python("training.py").out == python("training.py", ranks=3).out


@pytest.mark.parametrize("model, line", [
    (learn.Ridge(strategy="fast"), "strategy 'fast': one of sync, async"),
    (learn.Ridge(staleness=2), "staleness does not go with strategy allreduce; it is for ssp"),
    (learn.Ridge(optimizer="newton"), "newton"),
    (learn.Ridge(batch_size=0), "batch_size: 0 is not a whole number of at least 1"),
    (learn.Ridge(workers=200), "200 workers need as many rows, and there are 150"),
    (learn.Ridge(optimizer="sgd", learning_rate=50), "the training has diverged"),
    (learn.LogisticRegression(), "SoftmaxRegression is for 3 classes"),
    (learn.MLPClassifier(()), "hidden_layer_sizes"),
])
def test_refusals(model, line):
    with pytest.raises(superstep.Error, match=line):
        model.fit(*datasets.load_iris(return_X_y=True))


def test_ctrl_c():
    X, y = datasets.load_iris(return_X_y=True)
    with pytest.raises(KeyboardInterrupt):
        threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
        learn.Ridge(epochs=1e9, strategy="ssp").fit(X, y)
    assert learn.Ridge().fit(X, y).score(X, y) > 0.9
