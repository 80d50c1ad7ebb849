"""Attributes that have a row for each example of a rank's batch, such as a hidden state, when the number of ranks changes.

A shape does not tell such an attribute from the sums of a metric: four numbers may be of four examples or of four classes. So the
job first tries a step in which the attributes in doubt start anew, and sees which shapes they get now. It then goes back to the
saved state. What has got its former shape is restored, and the rows of the others are divided among the new ranks.

Values are in the form that plain() gives. Functions are local.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Callable

import numpy as np
import torch

from .. import _runtime
from ._batches import steps_for
from ._lost import lost
from ._shards import KIND
from ._values import plain, restored

Attributes = Mapping[str, Mapping[str, Any]]  # by module, and by name
Name = tuple[str, str]  # a module and its attribute
Path = tuple[Any, ...]  # indices and keys within an attribute
Shapes = dict[Path, tuple[int, ...]]

_MOST_GROWTH = 2  # batches differ by less; an attribute with more rows collects those of several steps


class _NotDivisible(Exception):
    """The rows of the former ranks do not make those of the present ranks."""


def _is_array(value: Any) -> bool:
    return isinstance(value, torch.Tensor) or (isinstance(value, dict) and value.get(KIND) == "array")


def _arrays_in(value: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    if _is_array(value):
        yield path, value
    elif isinstance(value, (list, tuple)):
        for place, item in enumerate(value):
            yield from _arrays_in(item, (*path, place))
    elif isinstance(value, dict) and "items" in value and KIND in value:
        yield from _arrays_in(value["items"], (*path, "items"))
    elif isinstance(value, dict) and KIND not in value:
        for key, item in value.items():
            yield from _arrays_in(item, (*path, key))


def _replaced(value: Any, path: Path, array: Any) -> Any:
    if not path:
        return array
    inner = _replaced(value[path[0]], path[1:], array)
    if isinstance(value, dict):
        return type(value)({**value, path[0]: inner})
    return type(value)(inner if place == path[0] else item for place, item in enumerate(value))


def _shape_of(array: Any) -> tuple[int, ...]:
    return tuple(array.shape if isinstance(array, torch.Tensor) else array["shape"])


def shapes_in(value: Any) -> Shapes:
    """Of the tensors and arrays that are not scalars."""
    return {path: _shape_of(array) for path, array in _arrays_in(value) if _shape_of(array)}


def shares_of(plan: Sequence[Any] | None, ranks: int) -> set[int]:
    """How many rows a rank gets in a step. Empty for a loader, whose batches may have any size."""
    if plan is None or isinstance(plan[0], str):
        return set()
    rows, batch_size = plan[:2]
    last = rows - (steps_for(rows, batch_size) - 1) * batch_size
    return {max(1, rounded(total / ranks)) for total in (batch_size, last) for rounded in (math.floor, math.ceil)}


def _could_be_share(plan: Sequence[Any] | None, ranks: int) -> Callable[[tuple[int, ...]], bool]:
    shares = shares_of(plan, ranks)
    return lambda shape: not shares or any(share in shape or shape[0] % share == 0 for share in shares)  # also flattened sequences


def in_doubt(formers: Sequence[Attributes], plan: Sequence[Any] | None, first_shapes: Callable[[Name], Shapes | None]) -> set[Name]:
    """Those that may have a rank's rows. `first_shapes` are those at keep(), or None for what never has such rows."""
    could_be_share = _could_be_share(plan, len(formers))
    names = set()
    for attributes in formers:
        for where, values in attributes.items():
            for name, value in values.items():
                first = first_shapes((where, name))
                if first is not None and any(first.get(path) != shape and could_be_share(shape) for path, shape in shapes_in(value).items()):
                    names.add((where, name))
    return names


def _tried_shape(tried: Shapes, path: Path) -> tuple[int, ...] | None:
    """A list may have fewer elements after one step than it had."""
    def without_indices(whole: Path) -> Path:
        return tuple(None if isinstance(key, int) else key for key in whole)

    return tried.get(path) or next((shape for other, shape in tried.items() if without_indices(other) == without_indices(path)), None)


def _my_rows(parts: Sequence[Any], axis: int, rows: Sequence[int]) -> Any:
    """Ranks take the examples of a batch in turns. `rows` has the number for each present rank."""
    def places(counts: Sequence[int]) -> np.ndarray:
        """In the batch, of the rows of all ranks one after another."""
        turns = np.concatenate([np.arange(count) for count in counts])
        return np.argsort(np.argsort(turns, kind="stable"))

    first = sum(rows[:_runtime.rank()])
    mine = np.argsort(places([part.shape[axis] for part in parts]))[places(rows)[first:first + rows[_runtime.rank()]]]
    if isinstance(parts[0], np.ndarray):
        return np.concatenate(parts, axis).take(mine, axis)
    return torch.cat(list(parts), axis).index_select(axis, torch.from_numpy(mine))


def _divided_array(arrays: Sequence[Any], tried: Sequence[tuple[int, ...]]) -> Any:
    """This rank's rows, or None if the array is to stay as it is. `tried` has its shape on each present rank."""
    former = [_shape_of(array) for array in arrays]
    if len({len(shape) for shape in (*former, *tried)}) > 1 or set(former) == set(tried):
        return None
    totals = {axis: (sum(shape[axis] for shape in former), sum(shape[axis] for shape in tried))
              for axis in range(len(former[0])) if len({shape[axis] for shape in (*former, *tried)}) > 1}
    if len(totals) == 1:
        (axis, (had, has)), = totals.items()
        if had == has:
            return plain(_my_rows([restored(array) for array in arrays], axis, [shape[axis] for shape in tried]), "an attribute")
    if any(had < _MOST_GROWTH * has and has < _MOST_GROWTH * had for had, has in totals.values()):
        raise _NotDivisible
    return None


def _divided(values: Sequence[Any], tried: Sequence[Shapes]) -> Any:
    """This rank's value, or None if the attribute does not have a rank's rows."""
    arrays = [dict(_arrays_in(value)) for value in values]
    value, has_rows = values[0], False
    for path in shapes_in(values[0]):
        shapes = [shape for shape in (_tried_shape(of_rank, path) for of_rank in tried) if shape is not None]
        if len(shapes) < len(tried) or any(path not in of_rank for of_rank in arrays):
            continue
        try:
            mine = _divided_array([of_rank[path] for of_rank in arrays], shapes)
        except _NotDivisible:
            if len(shapes_in(values[0])) == len(tried[0]):
                raise
            continue  # a list that grows holds batches of any size
        if mine is not None:
            value, has_rows = _replaced(value, path, mine), True
    return value if has_rows else None


def divided_anew(formers: Sequence[Attributes], tried: Sequence[Mapping[Name, Shapes]]) -> list[Attributes]:
    """`formers` with this rank's rows in place of each former rank's, and what cannot be divided as lost."""
    result = [{where: dict(values) for where, values in attributes.items()} for attributes in formers]
    for where, name in sorted(tried[0]):
        modules = [attributes.get(where, {}) for attributes in result]
        if any(name not in module for module in modules):
            continue
        try:
            mine = _divided([module[name] for module in modules], [of_rank[where, name] for of_rank in tried])
        except _NotDivisible:
            mine = lost(f"{where}.{name} depends on a rank's share of the batch, and cannot be divided among {len(tried)} ranks instead "
                        f"of {len(formers)}; keep the number of ranks, as --spares does")
        for module in modules if mine is not None else ():
            module[name] = mine
    return list(result)
