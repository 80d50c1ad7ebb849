"""The models that pstrain has written, in one process and without MPI.

    model = superstep.load_model("model.h5")
    model.predict(frame), model.predict_proba(frame), model.weights()
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import Any

import numpy as np

from . import _native, _vectors  # type: ignore[attr-defined]
from ._columns import category_codes, holds_numbers, text_of
from ._runtime import InputError, warn

BIAS_KEY = 2**64 - 1
LEAST_HASHED_KEY = 2**62
LINEAR_MODELS = ("ridge", "logistic", "softmax")


def _labels_of(names: list[str]) -> np.ndarray:
    """Numbers or booleans, if that is what all names are."""
    if [name.lower() for name in names] == ["false", "true"]:
        return np.array([False, True])
    for kind in (int, float):
        try:
            if all(str(kind(name)) == name or (kind is float and text_of(float(name)) == name) for name in names):
                return np.array([kind(name) for name in names])
        except ValueError:
            continue
    return np.array(names, object)


def _value_of(text: str) -> Any:
    """What a text is once it has been read as a number or a boolean."""
    try:
        return float(text)
    except ValueError:
        return text.lower() if text.lower() in ("false", "true") else text


def _named_columns(rows: Any) -> dict[str, Any] | None:
    """Those of a frame of pandas or Polars, a table of Arrow, a structured array or a dict; None for anything else."""
    names = getattr(rows, "column_names", None)
    if names is None:
        names = getattr(rows, "columns", None)
    if names is None:
        names = rows if type(rows) is dict else getattr(getattr(rows, "dtype", None), "names", None)
    if names is None:
        return None
    named = {str(name): name for name in names}
    if len(named) != len(names):
        raise InputError("two columns have the same name")
    return named


def _as_array(column: Any) -> Any:
    if hasattr(column, "factorize"):
        return column
    if hasattr(column, "null_count") and hasattr(column, "to_pylist"):  # of Arrow, which would round integers beside a null
        is_plain = column.null_count == 0 and "dictionary" not in str(column.type)
        return np.asarray(column) if is_plain else np.array(column.to_pylist(), object)
    return np.array(column, object) if isinstance(column, (list, tuple)) else np.asarray(column)


class Model:
    """A trained model; see load_model(). Its predictions are those of `pstrain --predict`. All methods are local.

    Attributes
    ----------
    kind : str
        "ridge", "logistic", "softmax", "fm", "mlp", "cnn" or "transformer".
    features : list of str
        The columns that it was trained on; empty if the data were no table.
    classes : ndarray or None
        The labels, in the order of predict_proba(); None for a regression.
    limits : dict
        For each feature that had outliers: the least and the largest value that count as they are, and the value that stands
        for a missing one, or NaN.
    """

    def __init__(self, path: str | os.PathLike[str], new_categories: Iterable[str] = ()) -> None:
        self._new_categories = [new_categories] if isinstance(new_categories, str) else list(new_categories)
        self._native = _native.LocalModel(os.fsencode(path))
        self._facts = facts = self._native.description()
        self.kind: str = facts["kind"]
        self.features: list[str] = facts["features"]
        self.limits = {self.features[c] if self.features else c + facts["first_index"]: limits for c, limits in facts["limits"].items()}
        self.classes: np.ndarray | None = None
        if not facts["is_regression"]:
            count = max(2, facts["outputs"])
            names = facts["classes"] or facts["two_labels"]
            self.classes = _labels_of(names + [str(number) for number in range(len(names), count)])

    def __repr__(self) -> str:
        return f"<superstep.Model: {self.kind} of {len(self.features) or self._facts['inputs']} features>"

    def predict(self, rows: Any) -> np.ndarray:
        """The target or the most probable class of each row.

        `rows` is a frame, a table or a dict of columns, which are taken by name; or an array or a sparse matrix with the
        features in the model's order. Images may keep their shape, and must be scaled as in training, to at most 1.
        """
        outputs = self._outputs(rows)
        if self.classes is None:
            return outputs[:, 0]
        best = (outputs[:, 0] > 0.5).astype(np.int64) if outputs.shape[1] == 1 else outputs.argmax(axis=1)
        return np.asarray(self.classes[best])

    def predict_proba(self, rows: Any) -> np.ndarray:
        """The probabilities of `classes`, (rows, classes)."""
        if self.classes is None:
            raise InputError(f"this {self.kind} model predicts numbers, not classes")
        outputs = self._outputs(rows)
        return np.hstack([1 - outputs, outputs]) if outputs.shape[1] == 1 else outputs

    def weights(self) -> dict[Any, Any]:
        """Those of a linear model, for unscaled features: numbers, or for softmax arrays by class.

        Keys are the names of columns, "COLUMN=CATEGORY", "COLUMN=" for a missing value, or the indices of LIBSVM data.
        A category whose text the file lacks has its hash as the key; weight_of() finds it. Weights of 0 may be left out.
        """
        keys, weights, _ = self._unscaled()
        facts = self._facts
        names: dict[int, Any] = {key: name for key, name in enumerate(self.features) if name not in facts["categories"]}
        inputs = iter(range(len(self.features), facts["inputs"]))
        for column, texts in zip(self.features, facts["values"]):
            names.update({self._native.key_of_category(column, text) if facts["is_sparse"] else next(inputs): f"{column}={text}"
                          for text in texts})
        found = {}
        for key, weight in zip(keys.tolist(), weights):
            if not self.features:
                found[key + facts["first_index"]] = self._plain(weight)
            elif key in names or key >= LEAST_HASHED_KEY:
                found[names.get(key, key)] = self._plain(weight)
        return found

    def weight_of(self, column: str, category: Any) -> Any:
        """That of one category or word in a linear model or in `fm`; 0 if training has not seen it."""
        self._require_categories(column)
        if not self._facts["is_sparse"]:
            return self.weights().get(f"{column}={text_of(category)}", self._plain(np.zeros(self._facts["outputs"])))
        if self.kind != "fm":
            self._require_linear()
        key = self._native.key_of_category(column, text_of(category))
        return self._plain(self._native.weights(np.array([key], np.uint64)))

    def factors_of(self, column: str | int, category: Any = None) -> Any:
        """The vector of one category in `fm`; zeros if training has not seen it.

        The dot product of two vectors is what the two together add to the score. Without `category`, the result is a dict
        of the column's categories with their vectors. A column of numbers, or an index of LIBSVM data, has one vector, which
        applies to the standardised value.
        """
        if self.kind != "fm":
            raise InputError(f"only fm has a vector for each feature, and this is {self.kind}")
        if not self.features and isinstance(column, (int, np.integer)) and column >= self._facts["first_index"]:
            return self._native.factors(self._native.key_of_index(column - self._facts["first_index"]))
        if category is None and column in self.features and column not in self._facts["categories"]:
            return self._native.factors(self.features.index(column))
        self._require_categories(column)
        if category is not None:
            return self._native.factors(self._native.key_of_category(column, text_of(category)))
        texts = self._facts["values"][self.features.index(str(column))] if self._facts["values"] else []
        if not texts:
            raise InputError(f"the model lacks the names of the categories of {column!r}: ask for one category at a time")
        return {text: self.factors_of(column, text) for text in texts}

    def _require_categories(self, column: Any) -> None:
        if column not in self._facts["categories"]:
            raise InputError(f"{column!r} is no column of categories; the model has {self._facts['categories']}")

    @property
    def bias(self) -> Any:
        """That of a linear model, which goes with weights()."""
        return self._plain(self._unscaled()[2])

    def _plain(self, row: np.ndarray) -> Any:
        return float(row[0]) if self._facts["outputs"] == 1 else row

    def _require_linear(self) -> None:
        if self.kind not in LINEAR_MODELS:
            raise InputError(f"only {', '.join(LINEAR_MODELS)} have a weight for each feature, and this is {self.kind}")

    def _unscaled(self) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """Ascending keys, their weights and the bias."""
        self._require_linear()
        facts = self._facts
        scaled = [c for c in range(len(facts["centres"])) if not self.features or self.features[c] not in facts["categories"]]
        gaps = {c: self._native.key_of_category(self.features[c], "") for c in scaled if facts["hashed"]}
        keys = np.union1d(self._native.keys(), np.array([*scaled, *gaps.values(), BIAS_KEY], np.uint64))
        weights = self._native.weights(keys).reshape(len(keys), -1)
        is_listed = np.ones(len(keys), bool)
        for c in scaled:
            row = np.searchsorted(keys, np.uint64(c))
            weights[row] *= facts["factors"][c]
            weights[-1] -= weights[row] * facts["centres"][c]
            if c in gaps:  # a missing number was at the centre
                gap = np.searchsorted(keys, np.uint64(gaps[c]))
                is_listed[gap] = weights[gap].any()
                weights[gap] += weights[row] * facts["centres"][c]
        is_listed[-1] = False
        return keys[is_listed], weights[is_listed], weights[-1]

    def _outputs(self, rows: Any) -> np.ndarray:
        named = _named_columns(rows)
        if hasattr(rows, "tocsr"):
            outputs = self._of_sparse(rows)
        elif named is not None and self.features:
            outputs = self._of_columns(self._features_in(rows, named))
        elif named is not None:
            outputs = self._of_array(np.column_stack([_as_array(rows[name]) for name in named.values()]))
        else:
            outputs = self._of_array(rows if isinstance(rows, np.ndarray) else np.array(rows, object))
        return outputs.reshape(-1, self._facts["outputs"])

    def _features_in(self, rows: Any, named: dict[str, Any]) -> list[Any]:
        """A feature NAME[INDEX] is an element of the vectors in the column NAME."""
        columns: list[Any] = []
        while len(columns) < len(self.features):
            name = self.features[len(columns)]
            base = name.removesuffix("[0]")
            if name in named:
                columns.append(_as_array(rows[named[name]]))
            elif base in named:
                length = sum(feature.startswith(f"{base}[") for feature in self.features)
                columns.extend(_vectors.elements(base, _as_array(rows[named[base]]), length).T)
            else:
                raise InputError(f"no column {base!r}, which the model needs")
        return columns

    def _of_columns(self, columns: list[Any]) -> np.ndarray:
        if len({len(column) for column in columns}) > 1 or any(column.ndim != 1 for column in columns):
            raise InputError("the columns differ in length, or have several dimensions")
        given: list[Any] = []
        for name, column in zip(self.features, columns):
            if name in self._facts["categories"]:
                given.append(self._categories(name, column))
            elif _vectors.holds_vectors(column):
                given.append(_vectors.packed(column))
            elif not holds_numbers(column):
                given.append(category_codes(column))
            else:
                numbers = column.to_numpy(np.float64, na_value=np.nan) if hasattr(column, "factorize") else column
                given.append(np.ascontiguousarray(numbers, np.float64))
        outputs, warnings = self._native.predict_columns(given, len(columns[0]), self._new_categories)
        for line in warnings:
            warn(line)
        return np.asarray(outputs)

    def _categories(self, name: str, column: Any) -> tuple[np.ndarray, list[str]]:
        """A reader of CSV files may have made 2134 of 02134, and NaN of several words."""
        codes, texts = category_codes(column)
        if not self._facts["values"] or name in self._facts["texts"]:
            return codes, texts
        place = self.features.index(name)
        remedy = "read the column as text, in pandas with dtype=str and keep_default_na=False"
        gaps = self._facts["words_for_gaps"][place]
        if len(gaps) > 1 and (codes < 0).any():
            raise InputError(f"column {name!r}: a missing value may be any of the categories {gaps}; {remedy}")
        if not texts or isinstance(np.asarray(column, object)[np.argmax(codes >= 0)], (str, bytes)):
            return codes, texts
        spellings: dict[Any, list[str]] = {}
        for text in self._facts["values"][place]:
            spellings.setdefault(_value_of(text), []).append(text)
        is_exact = getattr(column.dtype, "kind", "O") in "iu"
        for i, text in enumerate(texts):
            found = [each for each in spellings.get(_value_of(text), []) if not is_exact or each.lstrip("+0") == text.lstrip("0")]
            if len(found) > 1:
                raise InputError(f"column {name!r}: {text} may be any of the categories {found}; {remedy}")
            texts[i] = found[0] if found else text
        return codes, texts

    def _of_array(self, rows: np.ndarray) -> np.ndarray:
        width = len(self.features) or self._facts["inputs"]
        if rows.ndim < 2 or np.prod(rows.shape[1:]) != width:
            raise InputError(f"the model takes rows of {width} features, and these have the shape {rows.shape}")
        rows = np.asarray(rows).reshape(len(rows), width)
        if self.features:
            return self._of_columns(list(rows.T))
        return np.asarray(self._native.predict_dense(self._finite(rows), len(rows)))

    def _of_sparse(self, matrix: Any) -> np.ndarray:
        if self.features:
            return self._of_array(matrix.toarray())
        rows, width = matrix.tocsr(copy=True), self._facts["inputs"]
        rows.sum_duplicates()
        if not self._facts["is_sparse"] and rows.shape[1] > width:
            if skipped := rows[:, width:].nnz:
                warn(f"{skipped} values are skipped, of features beyond the {width} that the model has; if its LIBSVM file "
                     "counted from 0, train with --first-index 0")
            rows = rows[:, :width]
        return np.asarray(self._native.predict_sparse(rows.indptr.astype(np.uint64), rows.indices.astype(np.uint64),
                                                      self._finite(rows.data)))

    @staticmethod
    def _finite(values: np.ndarray) -> np.ndarray:
        numbers = np.ascontiguousarray(values, np.float64)
        if not np.isfinite(numbers).all():
            raise InputError("the model was not trained on a table, and takes only finite numbers")
        return numbers


def load_model(path: str | os.PathLike[str], *, new_categories: Iterable[str] = ()) -> Model:
    """Reads a file that `pstrain --output` of any release has written. It needs no `mpirun`, and does not start MPI.

    In the columns `new_categories`, most rows of a prediction may have categories that training has not seen.
    """
    return Model(path, new_categories)
