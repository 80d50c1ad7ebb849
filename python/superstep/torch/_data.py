"""Plain data: numbers, texts and arrays, and Python's containers of these. Functions are local."""

from __future__ import annotations

import collections
import copy
import io
from typing import Any

import numpy as np
import torch

from ._values import plain, restored

_SCALARS = (type(None), bool, int, float, str)
_FACTORIES = (list, dict, set, int, float)
_MOST_ITEMS = 2**14  # that are visited in every step
_CHUNK = 64  # items
_CHUNKS = "superstep: chunks of a list"


class NoData(Exception):
    """A value holds something else."""


class TooLarge(NoData):
    pass


def is_array(value: Any) -> bool:
    if type(value) is torch.Tensor:
        return bool(value.is_cpu and value.layout == torch.strided and not value.is_nested)
    return type(value) is np.ndarray and value.dtype.kind in "biufc"


def elements_of(array: Any) -> int:
    return int(array.numel() if isinstance(array, torch.Tensor) else array.size)


def are_equal(first: Any, second: Any) -> bool:
    """An array is equal to itself only."""
    try:
        return [first] == [second]
    except (RuntimeError, ValueError, TypeError):
        return False


class Copier:
    """Copies containers, and shares the arrays in them."""

    def __init__(self, most_elements: float = np.inf) -> None:
        self.arrays: list[Any] = []
        self._items_left, self._elements_left = _MOST_ITEMS, most_elements

    def copy(self, value: Any, path: tuple[Any, ...] = ()) -> Any:
        kind = type(value)
        self._items_left -= 1
        if self._items_left < 0:
            raise TooLarge
        if kind in _SCALARS or isinstance(value, (np.number, np.bool_)):
            return value
        if is_array(value):
            self.arrays.append(value)
            self._elements_left -= elements_of(value)
            if self._elements_left < 0:
                raise TooLarge
            return value
        if kind is list:
            return self._copy_list(value, path)
        if kind in (tuple, set, collections.deque):
            items = [self.copy(item, (*path, i)) for i, item in enumerate(value)]
            return kind(items, value.maxlen) if kind is collections.deque else kind(items)
        if kind in (dict, collections.OrderedDict, collections.Counter) or (kind is collections.defaultdict and value.default_factory in _FACTORIES):
            result = copy.copy(value)
            for key, item in value.items():
                result[self.copy(key)] = self.copy(item, (*path, key))
            return result
        raise NoData

    def _copy_list(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        return [self.copy(item, (*path, i)) for i, item in enumerate(items)]


class Packer(Copier):
    """Stores a long list in chunks of bytes, which `known` keeps between steps. A step then converts only what it has appended."""

    def __init__(self, most_elements: float, known: dict[tuple[Any, ...], tuple[list[Any], torch.Tensor]]) -> None:
        super().__init__(most_elements)
        self._known = known

    def _copy_list(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        if len(items) <= _CHUNK:
            return super()._copy_list(items, path)
        return {_CHUNKS: {start: self._chunk(items[start:start + _CHUNK], (*path, start)) for start in range(0, len(items), _CHUNK)}}

    def _chunk(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        if path in self._known and are_equal(self._known[path][0], items):
            return self._known[path][1]
        copier = Copier()
        copied = copier.copy(items)
        if len(items) < _CHUNK or any(array.ndim for array in copier.arrays):  # these may still change
            return super()._copy_list(items, path)
        file = io.BytesIO()
        torch.save(plain(copied, "a list"), file)
        self._known[path] = copied, torch.frombuffer(bytearray(file.getvalue()), dtype=torch.uint8)
        return self._known[path][1]


def unpacked(value: Any) -> Any:
    """The reverse of a Packer, in place."""
    if isinstance(value, dict) and _CHUNKS in value:
        chunks = [restored(torch.load(io.BytesIO(chunk.numpy().tobytes()), weights_only=True)) if is_array(chunk) else unpacked(chunk)
                  for chunk in value[_CHUNKS].values()]
        return [item for chunk in chunks for item in chunk]
    if isinstance(value, (dict, list, collections.deque)):
        for key, item in list(value.items() if isinstance(value, dict) else enumerate(value)):
            value[key] = unpacked(item)
    return tuple(map(unpacked, value)) if type(value) is tuple else value
