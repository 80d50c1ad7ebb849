"""Estimators for scikit-learn that train by distributed stochastic gradient descent, with the strategies of pstrain.

    model = superstep.learn.MLPClassifier(strategy="ssp", staleness=3).fit(X, y)

fit() is collective: each rank passes its share of the rows, or all ranks pass all rows. Every rank gets the whole model,
so that predictions are local.
"""

from __future__ import annotations

import hashlib
import json
import numbers
import textwrap
from typing import Any

import numpy as np

try:
    from scipy import sparse, special
    from sklearn.base import BaseEstimator, ClassifierMixin, RegressorMixin
    from sklearn.utils import check_random_state, validation
    from sklearn.utils.multiclass import check_classification_targets
except ImportError as missing:
    raise ImportError(f"superstep.learn needs scikit-learn (python3-sklearn): {missing}") from None

from ._options import STRATEGIES
from ._runtime import Error, InputError, agree, collective, gather_for, rank, size

__all__ = ["LogisticRegression", "MLPClassifier", "Ridge", "SoftmaxRegression"]

CALL = "fit"
STRATEGY_OPTIONS = ("staleness", "local_steps", "rho", "topology", "compress")
COMMON = """
    epochs, batch_size, learning_rate
        Passes over the rows; rows of one gradient; the step size.
    optimizer : "sgd", "momentum", "adagrad", "rmsprop" or "adam"
    strategy : str
        When a worker may use what others are changing. Where it needs servers, every rank is one too.
""" + "".join(textwrap.indent(textwrap.fill(f"- {name}: {entry['summary']}", 110), " " * 8) + "\n"
              for name, entry in STRATEGIES.items()) + """\
    staleness, local_steps, rho, topology, compress : optional
        As pstrain's options. One that the strategy does not read is refused.
    workers : int, optional
        Logical workers; by default one a rank. If all ranks pass all rows, "allreduce" and "sync" give the same bits
        for the same number of workers on any number of ranks.
    random_state : int, RandomState or None
        Of the start values and the order of the rows.

    Attributes
    ----------
    report_ : dict
        What the training did, with the fields of pstrain's metrics.
    """


def _require_number(name: str, value: Any, kind: type, least: float, *, above: bool = False) -> None:
    if not (isinstance(value, kind) and (least < value if above else least <= value) and value < 2**63):
        raise InputError(f"{name}: {value!r} is not a {'whole ' * (kind is numbers.Integral)}number "
                         f"{'above' if above else 'of at least'} {least}")


class _Rows:
    """The rows that this rank has brought, and sums over those of all ranks. Construction and sum() are collective."""

    def __init__(self, X: Any, y: np.ndarray) -> None:
        self.X, self.y = X, y
        kinds = gather_for(CALL, (X.shape[1], sparse.issparse(X), X.shape[0]))
        if len({kind[:2] for kind in kinds}) > 1:
            raise InputError("the ranks' rows differ in their number of features, or only some are sparse")
        self.whole = size() == 1 or (len(set(kinds)) == 1 and len(set(gather_for(CALL, self._digest()))) == 1)
        self.count = self.sum(X.shape[0])

    def _digest(self) -> bytes:
        digest = hashlib.sha1(repr(self.y.tolist()).encode())
        for array in (self.X.data, self.X.indices, self.X.indptr) if sparse.issparse(self.X) else (self.X,):
            digest.update(np.ascontiguousarray(array).data)
        return digest.digest()

    def sum(self, mine: Any) -> Any:
        return mine if self.whole else sum(gather_for(CALL, mine))

    def places(self, workers: int, mine: list[int]) -> list[slice]:
        """The rows of this rank's workers."""
        if self.whole:
            if workers > self.count:
                raise InputError(f"{workers} workers need as many rows, and there are {self.count}")
            return [slice(worker, None, workers) for worker in mine]
        if not 0 < len(mine) <= len(self.y):
            raise InputError(f"rank {rank()} has {len(self.y)} rows for {len(mine)} workers: where each rank brings its "
                             "share, each needs a worker, and each worker a row")
        return [slice(i, None, len(mine)) for i in range(len(mine))]


def _share(X: Any, labels: np.ndarray, precision: Any) -> tuple:
    """As train_on() of native/module.cpp takes it."""
    labels = np.ascontiguousarray(labels, precision)
    if not sparse.issparse(X):
        return labels, np.ascontiguousarray(X, precision)
    X = X.astype(precision, copy=True)
    X.sum_duplicates()  # which also sorts the keys
    return labels, X.data, X.indptr.astype(np.uint64), X.indices.astype(np.uint64)


class _Estimator(BaseEstimator):
    _model = ""  # as libps names it

    def _remember(self, given: dict[str, Any]) -> None:
        for name in self._get_param_names():
            setattr(self, name, given[name])

    def _checked(self, X: Any, *y: Any, reset: bool, **checks: Any) -> Any:
        checks.update(reset=reset, accept_sparse="csr", dtype=[np.float64, np.float32])
        if hasattr(validation, "validate_data"):  # scikit-learn 1.6
            return validation.validate_data(self, X, *y, **checks)
        return self._validate_data(X, *y, **checks)

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.sparse = True
        return tags

    def _settings(self) -> dict[str, Any]:
        """The parameters that all models have, checked."""
        if self.strategy not in STRATEGIES:
            raise InputError(f"strategy {self.strategy!r}: one of {', '.join(STRATEGIES)}")
        _require_number("epochs", self.epochs, numbers.Real, 0, above=True)
        _require_number("learning_rate", self.learning_rate, numbers.Real, 0, above=True)
        for name, kind, least in (("batch_size", numbers.Integral, 1), ("workers", numbers.Integral, 1),
                                  ("staleness", numbers.Integral, 0), ("local_steps", numbers.Integral, 1),
                                  ("rho", numbers.Real, 1e-300)):
            if getattr(self, name) is not None or name == "batch_size":
                _require_number(name, getattr(self, name), kind, least)
        given = {name: getattr(self, name) for name in STRATEGY_OPTIONS if getattr(self, name) is not None}
        for name in given:
            readers = [other for other, entry in STRATEGIES.items() if name.replace("_", "-") in entry["options"]]
            if self.strategy not in readers:
                raise InputError(f"{name} does not go with strategy {self.strategy}; it is for {', '.join(readers)}")
        return {**given, "model": self._model, "strategy": self.strategy, "optimizer": str(self.optimizer),
                "epochs": self.epochs, "batch": self.batch_size, "learning_rate": self.learning_rate,
                "workers": self.workers or size()}

    def _train(self, rows: _Rows, X: Any, labels: np.ndarray, *, l2: float, classes: int = 0, hidden: Any = (),
               precision: Any = np.float64) -> list[np.ndarray]:
        """The model's tensors. Collective."""
        settings = agree(CALL, self._settings)
        seed = gather_for(CALL, int(check_random_state(self.random_state).randint(2**31)))[0]
        settings.update(seed=seed, rows=rows.count, features=X.shape[1], classes=classes, l2=l2, hidden=list(hidden))
        text = json.dumps(settings, default=lambda number: number.item())
        with collective(f"fit with {text}") as native:
            mine = native.workers_here(settings["workers"])
        shares = agree(CALL, lambda: [_share(X[place], labels[place], precision)
                                      for place in rows.places(settings["workers"], mine)])
        with collective(CALL) as native:
            parameters, report = getattr(native, f"train_{np.dtype(precision)}")(text, shares, X.shape[1])
        report = json.loads(report)
        if report.pop("diverged"):
            raise Error(f"the training has diverged; try a smaller learning_rate than {self.learning_rate:g}")
        tensors = report.pop("tensors")
        self.report_ = report
        return [parameters[tensor["first"]:][:np.prod(tensor["shape"])].reshape(tensor["shape"]) for tensor in tensors]

    def _train_linear(self, rows: _Rows, labels: np.ndarray, penalty: float, classes: int = 0) -> tuple:
        """Coefficients (outputs, features) and intercepts that minimise the sum of the losses + penalty/2 |w|^2.

        Features are centred, and all are divided by one number. Neither moves the minimum, and a step size then suits
        data of any scale. A sparse feature that most rows lack stays as it is: its mean is below its deviation.
        """
        X = rows.X.astype(np.float64)
        centre = rows.sum(np.asarray(X.sum(axis=0)).ravel()) / rows.count
        if sparse.issparse(X):
            centre[2 * rows.sum(np.bincount(X.indices, minlength=X.shape[1])) <= rows.count] = 0
            X = X - sparse.csr_matrix(np.ones((X.shape[0], 1))) @ sparse.csr_matrix(centre)
        else:
            X -= centre
        scale = float(np.sqrt(rows.sum(np.square(X.data if sparse.issparse(X) else X).sum()) / rows.count)) or 1.0
        X /= scale
        weights, bias = self._train(rows, X, labels, l2=penalty / rows.count / scale**2, classes=classes)
        coefficients = np.ascontiguousarray(weights.reshape(X.shape[1], -1).T / scale)
        return coefficients, bias.ravel() - (coefficients * centre).sum(axis=1)

    def _features(self, X: Any) -> Any:
        validation.check_is_fitted(self, "report_")
        return self._checked(X, reset=False)


class Ridge(RegressorMixin, _Estimator):
    """Linear regression that minimises |y - X w - b|^2 + alpha |w|^2, as scikit-learn's Ridge; for one target.

    The model is `coef_`, of the shape (features,), and `intercept_`.

    Parameters
    ----------
    alpha : float"""

    _model = "ridge"

    def __init__(self, alpha=1.0, *, epochs=100, batch_size=32, learning_rate=0.2, optimizer="adagrad",
                 strategy="allreduce", staleness=None, local_steps=None, rho=None, topology=None, compress=None,
                 workers=None, random_state=None):
        self._remember(locals())

    def fit(self, X: Any, y: Any) -> Ridge:
        """X: (rows, features), dense or sparse; y: (rows,). Collective."""
        _require_number("alpha", self.alpha, numbers.Real, 0)
        rows = _Rows(*agree(CALL, lambda: self._checked(X, y, reset=True, y_numeric=True)))
        targets = rows.y.astype(np.float64)
        mean = rows.sum(targets.sum()) / rows.count
        spread = np.sqrt(rows.sum(np.square(targets - mean).sum()) / rows.count) or 1.0
        coefficients, intercept = self._train_linear(rows, (targets - mean) / spread, self.alpha)
        self.coef_, self.intercept_ = coefficients[0] * spread, intercept[0] * spread + mean
        return self

    def predict(self, X: Any) -> np.ndarray:
        """The targets, (rows,). Local."""
        return self._features(X) @ self.coef_ + self.intercept_


class _Classifier(ClassifierMixin, _Estimator):

    def _labelled(self, X: Any, y: Any) -> tuple[_Rows, np.ndarray]:
        """Sets `classes_`; returns the rows and their positions in it. Collective."""
        def checked() -> tuple:
            features, labels = self._checked(X, y, reset=True)
            check_classification_targets(labels)
            return features, labels

        rows = _Rows(*agree(CALL, checked))
        self.classes_ = np.unique(np.concatenate(gather_for(CALL, np.unique(rows.y))))
        if len(self.classes_) < 2:
            raise InputError(f"a classifier needs rows of two classes or more, and these have one class, {self.classes_[0]}")
        return rows, np.searchsorted(self.classes_, rows.y)

    def _scores(self, X: Any) -> np.ndarray:
        raise NotImplementedError

    def predict_proba(self, X: Any) -> np.ndarray:
        """The probabilities of `classes_`, (rows, classes). Local."""
        return special.softmax(self._scores(X), axis=1)

    def predict(self, X: Any) -> np.ndarray:
        """The most probable class of each row. Local."""
        best = self._scores(X).argmax(axis=1)
        return self.classes_[best]


class _LinearClassifier(_Classifier):

    def __init__(self, C=1.0, *, epochs=100, batch_size=32, learning_rate=1.0, optimizer="adagrad",
                 strategy="allreduce", staleness=None, local_steps=None, rho=None, topology=None, compress=None,
                 workers=None, random_state=None):
        self._remember(locals())

    def fit(self, X: Any, y: Any) -> Any:
        """X: (rows, features), dense or sparse; y: (rows,), labels of any kind. Collective."""
        if self.C != np.inf:
            _require_number("C", self.C, numbers.Real, 0, above=True)
        rows, labels = self._labelled(X, y)
        if self._model == "logistic" and len(self.classes_) > 2:
            raise InputError(f"Only binary classification is supported. SoftmaxRegression is for {len(self.classes_)} classes")
        self.coef_, self.intercept_ = self._train_linear(rows, labels, 1 / self.C, len(self.classes_))
        return self

    def _scores(self, X: Any) -> np.ndarray:
        scores = self._features(X) @ self.coef_.T + self.intercept_
        return np.hstack([np.zeros_like(scores), scores]) if self._model == "logistic" else scores

    def decision_function(self, X: Any) -> np.ndarray:
        """Scores, (rows, classes); for two classes (rows,), positive for the second. Local."""
        scores = self._scores(X)
        return scores[:, 1] - scores[:, 0] if len(self.classes_) == 2 else scores


class LogisticRegression(_LinearClassifier):
    """Logistic regression for two classes that minimises C * (sum of the losses) + |w|^2 / 2, as scikit-learn's.

    The model is `coef_`, of the shape (1, features), `intercept_` and `classes_`.

    Parameters
    ----------
    C : float"""

    _model = "logistic"

    def _more_tags(self) -> dict[str, Any]:  # before scikit-learn 1.6
        return {"binary_only": True}

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.classifier_tags.multi_class = False
        return tags


class SoftmaxRegression(_LinearClassifier):
    """Multinomial logistic regression that minimises C * (sum of the losses) + |W|^2 / 2.

    The model is `coef_`, of the shape (classes, features), `intercept_` and `classes_`.

    Parameters
    ----------
    C : float"""

    _model = "softmax"


class MLPClassifier(_Classifier):
    """A network of dense layers with ReLU between them, trained in float32. Features should be near 1 in size.

    The model is `coefs_` and `intercepts_`, an array for each layer, and `classes_`.

    Parameters
    ----------
    hidden_layer_sizes : int or sequence of int
    alpha : float
        The mean loss gets alpha/2 times the squared weights."""

    _model = "mlp"

    def __init__(self, hidden_layer_sizes=(128,), *, alpha=0.0, epochs=30, batch_size=32, learning_rate=0.003,
                 optimizer="adam", strategy="allreduce", staleness=None, local_steps=None, rho=None, topology=None,
                 compress=None, workers=None, random_state=None):
        self._remember(locals())

    def fit(self, X: Any, y: Any) -> MLPClassifier:
        """X: (rows, features), dense or sparse; y: (rows,), labels of any kind. Collective."""
        hidden = np.atleast_1d(self.hidden_layer_sizes).tolist()
        for units in hidden or [None]:
            _require_number("hidden_layer_sizes", units, numbers.Integral, 1)
        _require_number("alpha", self.alpha, numbers.Real, 0)
        rows, labels = self._labelled(X, y)
        tensors = self._train(rows, rows.X, labels, l2=self.alpha, classes=len(self.classes_), hidden=hidden,
                              precision=np.float32)
        self.coefs_, self.intercepts_ = tensors[0::2], tensors[1::2]
        return self

    def _scores(self, X: Any) -> np.ndarray:
        values = self._features(X).astype(np.float64)
        for layer, (weights, bias) in enumerate(zip(self.coefs_, self.intercepts_)):
            values = (np.maximum(values, 0) if layer else values) @ weights + bias
        return values


for _estimator in (Ridge, LogisticRegression, SoftmaxRegression, MLPClassifier):
    _estimator.__doc__ = (_estimator.__doc__ or "") + COMMON
