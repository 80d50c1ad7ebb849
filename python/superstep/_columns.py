"""Columns of frames and arrays as the features of a model: numbers, or the texts that a CSV file would have."""

from __future__ import annotations

import numbers
from typing import Any

import numpy as np


def holds_numbers(column: Any) -> bool:
    """Whether the type of a column is numeric or boolean."""
    return getattr(column.dtype, "kind", "O") in "biuf"


def text_of(value: Any) -> str:
    """Whole numbers are written without a fraction, as pandas makes floats of them once one is missing."""
    if isinstance(value, bytes):
        return value.decode(errors="replace")
    if isinstance(value, (float, np.floating)) and float(value).is_integer():
        return str(int(value))
    return str(value)


def _is_missing(value: Any) -> bool:
    return value is None or (isinstance(value, numbers.Real) and np.isnan(float(value)))


def category_codes(column: Any) -> tuple[np.ndarray, list[str]]:
    """For each row its place in the texts, or -1 if it is missing; and the texts."""
    if hasattr(column, "factorize"):
        codes, values = column.factorize()
        return np.ascontiguousarray(codes, np.int64), [text_of(value) for value in values]
    places: dict[str, int] = {}
    codes = [-1 if _is_missing(value) else places.setdefault(text_of(value), len(places)) for value in column]
    return np.array(codes, np.int64), list(places)
