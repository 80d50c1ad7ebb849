"""Finds the types of arrays and objects. A rank may have no rows, so all functions are collective."""

from __future__ import annotations

import contextlib
import datetime
import decimal
import itertools
import json
import math
import numbers
import uuid
from collections.abc import Iterable
from typing import Any

import numpy as np

from .. import _arrow, _native  # type: ignore[attr-defined]
from .._attributes import zone_of
from .._runtime import InputError, agree, gather_for
from .column import (
    Column,
    Meaning,
    has_marks_of_vertices,
    missing_in,
    without_marks_of_vertices,
)
from .depths import Depths
from .numbering import objects

CALL = "finding the type of a column"
MOST_DIGITS = 38
ARROW_TYPES = {"real": "double", "integer": "int64", "unsigned": "uint64", "bool": "bool", "time": "timestamp[us]", "text": "string",
               "binary": "binary"}
_KINDS_OF_CLASSES: list[tuple[Any, str]] = [
    ((bool, np.bool_), "bool"), (numbers.Integral, "integer"), (numbers.Real, "real"), (decimal.Decimal, "decimal"), (str, "text"),
    (bytes, "binary"), ((datetime.date, np.datetime64), "time"), ((list, set, frozenset, np.ndarray), "list")]
_KINDS_OF_DTYPES = {"M": "time", "U": "text", "S": "binary", "f": "real", "b": "bool", "i": "integer", "u": "integer", "m": "integer"}


def _kinds_of_objects(cells: Iterable[Any]) -> set[str]:
    classes = set(map(type, cells)) - {type(None)}
    return {next((kind for bases, kind in _KINDS_OF_CLASSES if issubclass(each, bases)), "object") for each in classes}


def _common_kind(kinds: set[str]) -> str:
    """Of all ranks."""
    kinds = set().union(*gather_for(CALL, kinds))
    if len(kinds) > 1 and kinds <= {"integer", "unsigned", "real", "decimal"}:
        return next(kind for kind in ("real", "decimal", "unsigned") if kind in kinds)
    return "object" if len(kinds) > 1 else min(kinds, default="text")


def _type_of_numbers(kind: str, values: np.ndarray) -> str | None:
    """That holds all of these integers, decimals or reals as they are."""
    cells = values[~missing_in(values, Meaning())].tolist() if values.dtype == object else []
    exact: list[Any] = [cell for cell in cells if isinstance(cell, (numbers.Integral, decimal.Decimal))]
    if values.dtype.kind in "iu" and values.size:
        exact = [int(values.min()), int(values.max())]
    is_finite = all(cell.is_finite() for cell in exact if isinstance(cell, decimal.Decimal))
    scale = max((-int(cell.as_tuple().exponent) for cell in exact if isinstance(cell, decimal.Decimal)), default=0) if is_finite else math.inf
    least, most, scales = zip(*gather_for(CALL, (min(exact, default=0), max(exact, default=0), max(scale, 0))))
    largest = max(max(most), 0 - int(min(least))) if max(scales) < math.inf else math.inf
    if kind == "real":
        return "double" if largest <= 2**53 else None
    if kind != "decimal" and -2**63 <= min(least) and max(most) < 2**63:
        return ARROW_TYPES[kind] if min(least) >= 0 else "int64"
    if kind != "decimal" and min(least) >= 0 and max(most) < 2**64:
        return "uint64"
    return f"decimal128({MOST_DIGITS}, {max(scales)})" if max(scales) <= MOST_DIGITS and largest < 10**(MOST_DIGITS - max(scales)) else None


def _has_nanoseconds(times: np.ndarray) -> bool:
    """Or durations. Local."""
    if times.dtype == object:
        return any(_has_nanoseconds(np.array([cell])) if isinstance(cell, np.datetime64) else getattr(cell, "nanosecond", 0) > 0
                   for cell in times.flat)
    present = times[~np.isnat(times)]
    return bool((present.astype(f"{times.dtype.kind}8[us]") != present).any())


def _type_of_times(values: np.ndarray) -> str:
    if values.dtype != object:
        own = {"date" if values.dtype == np.dtype("M8[D]") else zone_of(values) or ""}
    else:
        own = {"date" if type(cell) is datetime.date else "UTC" if getattr(cell, "tzinfo", None) else ""
               for cell in values.ravel().tolist() if cell is not None}
    ranks, have_nanoseconds = zip(*gather_for(CALL, (own, _has_nanoseconds(values)) if len(values) else (set(), False)))
    zones, unit = set().union(*ranks), "ns" if any(have_nanoseconds) else "us"
    zone = zones.pop() if len(zones) == 1 else ""
    return "date32[day]" if zone == "date" else f"timestamp[{unit}, tz={zone}]" if zone else f"timestamp[{unit}]"


def _plain(values: np.ndarray) -> np.ndarray:
    """Local."""
    if has_marks_of_vertices(values):
        return without_marks_of_vertices(values)
    if values.dtype == object and set(map(type, values.flat)) - {type(None)} == {datetime.timedelta}:
        values = values.astype("m8[us]")
    if values.dtype.kind == "T":  # StringDType
        return values.astype(object)
    if values.dtype.kind == "m":
        if _has_nanoseconds(values):
            raise InputError("durations count microseconds, and these have nanoseconds; round them, or give integers")
        return np.where(np.isnat(values), np.array(None), values.astype("m8[us]").view(np.int64).astype(object))
    return np.asarray(_native.widened(np.ascontiguousarray(values)).reshape(values.shape)) if values.dtype == np.float32 else values


def as_declared(values: np.ndarray, meaning: Meaning) -> Column | None:
    """Nothing if the user has put other values there. Local."""
    if isinstance(meaning.type, tuple):
        return Column([], objects=values, declared=meaning.type) if values.dtype == object else None
    with contextlib.suppress(TypeError, ValueError, OverflowError, InputError):
        return None if meaning.type in (None, "vertex") else Column.of_values(values, meaning)
    return None


def column_of(values: np.ndarray, meaning: Meaning | None = None) -> Column:
    """None, NaN and NaT are missing values, and so are the marks of a result's own array."""
    meaning = meaning or Meaning(has_marks=isinstance(values, Depths))
    column = as_declared(values, meaning)
    values = agree(CALL, lambda: _plain(values))
    if values.dtype == object:
        kinds = _kinds_of_objects(values[~missing_in(values, meaning)].tolist() if values.ndim else [])
    else:
        kinds = {"unsigned" if values.dtype == np.uint64 else _KINDS_OF_DTYPES.get(values.dtype.kind, "object")}
    shapes = gather_for(CALL, (len(values), values.shape[1:], kinds, column is not None))
    if column is not None and all(shape[3] for shape in shapes):
        return column
    shapes = [shape for shape in shapes if shape[0]] or shapes[:1]
    if len({shape[1] for shape in shapes}) > 1 or len(shapes[0][1]) > 1:
        raise InputError("a column has one value for each row, or equally many")
    kind = _common_kind(set().union(*(shape[2] for shape in shapes)))
    values = values if len(values) else np.empty((0, *shapes[0][1]), object)
    is_number = kind in ("integer", "unsigned", "real", "decimal")
    type_ = _type_of_numbers(kind, values) if is_number else _type_of_times(values) if kind == "time" else ARROW_TYPES.get(kind)
    if type_ is None:
        return Column([], objects=objects(values.tolist(), len(values)))
    return agree(CALL, lambda: Column.of_values(values, meaning._replace(type=type_)))


def with_type(column: Column) -> Column:
    """Objects that are all numbers, texts or times become such."""
    return column_of(column.objects) if column.objects is not None and column.declared is None else column


def _for_json(value: Any) -> Any:
    if isinstance(value, (np.ndarray, np.generic)):
        value = value.tolist()
    if isinstance(value, list):
        return list(map(_for_json, value))
    if isinstance(value, dict):
        return {key: _for_json(item) for key, item in value.items()}
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, float) and not math.isfinite(value):
        return None if math.isnan(value) else str(value)
    return value


def for_files(column: Column, has_lists: bool = False) -> Column:
    """Objects become JSON, or where files have lists, lists of their type."""
    column = with_type(column)
    if column.objects is None:
        return column
    cells, declared = column.objects.tolist(), column.declared
    if declared is None and _common_kind(_kinds_of_objects(cells)) == "list":
        elements = itertools.chain.from_iterable(cell for cell in cells if cell is not None)
        declared = ("list", ARROW_TYPES.get(_common_kind(_kinds_of_objects(elements))))
    element = declared[1] if declared is not None and declared[0] == "list" else None
    are_texts = all(gather_for(CALL, all(isinstance(cell, (datetime.time, uuid.UUID, type(None))) for cell in cells)))
    encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=str).encode

    def text_of(cell: Any) -> str | None:
        if cell is None:
            return None
        if are_texts:
            return str(cell)
        if element in ("string", "int64") and type(cell) is list:
            return encode(cell)
        return encode(_for_json(_arrow.nested(cell)))

    type_ = "string" if not (has_lists and element) else f"list<{element}>" if isinstance(element, str) else json.dumps(declared)
    return agree(CALL, lambda: Column([_native.TableColumn.of_texts(type_, list(map(text_of, cells)))]))
