"""From the columns of tables in memory to the engine's cells of 64 bits (pregel/detail/columns/field_types.hpp)."""

from __future__ import annotations

import datetime
import decimal
import numbers
import re
from collections.abc import Sequence
from typing import Any

import numpy as np

from .._runtime import InputError, warn
from .definition import Column
from .kinds import BOOLEAN, CATEGORY, INTEGER, REAL, TEXT, TIME, UNSIGNED, VERTEX, Kind

MISSING_CELL = -2**63
FIRST_CATEGORY = 1  # in a program, so that `if vertex.label` is true for every text
FIELD_KINDS = (BOOLEAN, INTEGER, UNSIGNED, REAL, TIME, CATEGORY, TEXT, VERTEX)  # as in FieldKind
SPREADSHEET_DAYS = (25_569, 55_000)  # 1970 to 2050


def _refuse_packed_dates(times: Sequence[Any]) -> None:
    pattern = re.compile(r"(19|20)\d\d(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])(\.0)?")
    if len(times) > 0 and all(not isinstance(time, str) and pattern.fullmatch(str(time)) for time in times):
        raise ValueError(f"{times[0]} may be a date or seconds; give it as a date or a time")


def _check_times(times: np.ndarray, title: str) -> None:
    """By the rules for a column of a file."""
    if times.dtype.kind == "M":
        if (times.astype("M8[us]") != times).any():
            warn(f"column {title!r}: times are cut to whole microseconds")
        return
    _refuse_packed_dates(times.tolist())
    if times.dtype.kind in "fiu" and len(times) > 0 and SPREADSHEET_DAYS[0] <= times.min() and times.max() <= SPREADSHEET_DAYS[1]:
        raise ValueError(f"{times[0]} may count seconds, or days as spreadsheets do; give it as a date or a time")


def microseconds(time: Any) -> int:
    """Since 1970. A number is in seconds, and a time without a zone is in UTC."""
    _refuse_packed_dates([time])
    return _microseconds(time)


def _microseconds(time: Any) -> int:
    if isinstance(time, str):
        time = datetime.datetime.fromisoformat(time.replace("Z", "+00:00"))
    if isinstance(time, (int, float, np.integer, np.floating)):
        return int(TIME.checked(round(np.asarray(time).item() * 1_000_000)))
    if isinstance(time, datetime.datetime) and time.tzinfo:
        time = time.astimezone(datetime.timezone.utc).replace(tzinfo=None)
    return int(np.datetime64(time, "us").astype(np.int64))


def missing_in(values: np.ndarray) -> np.ndarray:
    is_missing = values != values  # noqa: PLR0124 (NaN and NaT of any library)
    if values.dtype.kind in "OUT":
        is_missing |= np.array([value is None or value == "" for value in values.tolist()], bool)
    return np.asarray(is_missing)


def _number_in(value: Any, kind: Kind) -> Any:
    if kind is TIME:
        return _microseconds(value)
    if isinstance(value, (numbers.Real, decimal.Decimal, np.bool_)):
        real = float(value)
        if kind is REAL:
            return real
        whole = int(value) if isinstance(value, (numbers.Integral, decimal.Decimal)) else round(real)
        if whole == value and (kind is not BOOLEAN or whole in (0, 1)) and abs(whole) < 2**63:
            return kind.checked(whole)
    raise ValueError(f"{value!r} does not fit the declared type {getattr(kind, 'name', '')}")


def _present_cells(values: np.ndarray, kind: Kind, texts: dict[str, int]) -> np.ndarray:
    if kind in (TEXT, CATEGORY):
        words = (str(int(value) if isinstance(value, float) and value.is_integer() else value) for value in values)
        return np.array([texts.setdefault(word, len(texts)) for word in words], np.int64)
    if kind is VERTEX:
        return values
    if values.dtype.kind == "M" and kind is not TIME:
        raise ValueError("it holds times, whose type is superstep.Time")
    if values.dtype.kind == "m" and kind is not INTEGER:
        raise ValueError("it holds durations, which the type int reads as microseconds")
    if values.dtype.kind in "Mm":
        return values.astype(f"{values.dtype.kind}8[us]").view(np.int64)
    if values.dtype.kind not in {"float": "fiub", "int": "ib", "bool": "b"}.get(getattr(kind, "name", ""), ""):
        values = np.array([_number_in(value, kind) for value in values.tolist()], kind.words)
    return (values.astype(np.float64) + 0.0).view(np.int64) if kind is REAL else values.astype(np.int64)  # -0.0 is MISSING_CELL


def cells_of(values: np.ndarray, column: Column, texts: dict[str, int], marks: np.ndarray | None = None) -> np.ndarray:
    """New texts are added to `texts`. `marks` are further missing values. Vertices must have become their ids."""
    cells = np.full(len(values), MISSING_CELL, np.int64)
    try:
        is_missing = missing_in(values) if marks is None else missing_in(values) | marks
        if is_missing.any() and not column.is_optional:
            raise ValueError(f"row {is_missing.argmax() + 1} has no value, which only an optional column allows")
        if column.kind is TIME:
            _check_times(values[~is_missing], column.title)
        cells[~is_missing] = _present_cells(values[~is_missing], column.kind, texts)
    except (ValueError, TypeError, OverflowError) as error:
        raise InputError(f"column {column.title!r}: {error}") from None
    return cells


def value_in(cell: int, column: Column, categories: list[str]) -> Any:
    if cell == MISSING_CELL and column.is_optional:
        return None
    if column.kind in (TEXT, CATEGORY):
        cell += FIRST_CATEGORY
    return categories[cell] if column.kind == TEXT else column.kind.unpack(np.int64(cell).tobytes())
