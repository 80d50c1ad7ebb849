"""Plain data: numbers, texts and arrays, and Python's containers of these, as a checkpoint stores them. Functions are local."""

from __future__ import annotations

import collections
import copy
import io
from collections.abc import Container, Sequence
from typing import Any

import numpy as np
import torch

from .._runtime import InputError
from ._copies import is_installed, is_of_the_script
from ._lost import Lost
from ._values import plain, restored

_SCALARS = (type(None), bool, int, float, str)
_FACTORIES = (list, dict, set, int, float)
_MOST_ITEMS = 2**14  # that are visited in every step
_CHUNK = 64  # items
_DEEPEST = 32  # objects may refer to each other
_CHUNKS, _OBJECT, _MODULE, _LOST = "superstep: chunks of a list", "superstep: object", "superstep: module", "superstep: lost"


class NoData(Exception):
    """A value holds something else, or too much."""


class _NoKey(Exception):
    """A key of a dictionary, or an item of a set, is no plain data."""


class _TooDeep(Exception):
    """Objects refer to each other. To follow their other references as deeply would take exponential time."""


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
            self._exceed()
        if kind in _SCALARS or isinstance(value, (np.number, np.bool_)):
            return value
        if is_array(value):
            self.arrays.append(value)
            self._elements_left -= elements_of(value)
            if self._elements_left < 0:
                self._exceed()
            return value
        if kind is list:
            return self._copy_list(value, path)
        if kind is set:
            return {self._copy_key(item) for item in value}
        if kind in (tuple, collections.deque):
            items = [self.copy(item, (*path, i)) for i, item in enumerate(value)]
            return kind(items, value.maxlen) if kind is collections.deque else kind(items)
        if kind in (dict, collections.OrderedDict, collections.Counter) or (kind is collections.defaultdict and value.default_factory in _FACTORIES):
            result = copy.copy(value)
            for key, item in value.items():
                result[self._copy_key(key)] = self.copy(item, (*path, key))
            return result
        return self._copy_other(value, path)

    def _exceed(self) -> None:
        raise NoData

    def _copy_key(self, key: Any) -> Any:
        return self.copy(key)

    def _copy_other(self, value: Any, path: tuple[Any, ...]) -> Any:
        """The factory of a variable's own defaultdict need not be stored."""
        if type(value) is collections.defaultdict and not path:
            return self.copy(dict(value))
        raise NoData

    def _copy_list(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        return [self.copy(item, (*path, i)) for i, item in enumerate(items)]


class Packer(Copier):
    """Stores a long list in chunks of bytes, which `known` keeps between steps. A step then converts only what it has appended.

    It also stores modules and the script's objects, unless their ids are among those that are `older` than the loop. Any other value, such
    as a DataFrame, is stored as lost. NoData is for a resource, such as a file, which a resumed script opens anew.
    """

    def __init__(self, most_elements: float, known: dict[tuple[Any, ...], tuple[list[Any], torch.Tensor]], older: Container[int]) -> None:
        super().__init__(most_elements)
        self._known, self._older = known, older
        self.is_large = False

    def copy(self, value: Any, path: tuple[Any, ...] = ()) -> Any:
        try:
            return super().copy(value, path)
        except _NoKey:
            return {_LOST: f"a {type(value).__name__} with objects as keys"}
        except _TooDeep:
            if path:
                raise
            return {_LOST: "objects that refer to each other"}

    def _exceed(self) -> None:
        self.is_large = True

    def _copy_key(self, key: Any) -> Any:
        try:
            return key if type(key) in _SCALARS else Copier().copy(key)
        except NoData as error:
            raise _NoKey from error

    def _copy_other(self, value: Any, path: tuple[Any, ...]) -> Any:
        kind = type(value)
        if len(path) > _DEEPEST:
            raise _TooDeep
        if id(value) not in self._older and is_of_the_script(value) and hasattr(value, "__dict__"):
            if isinstance(value, torch.nn.Module):
                return {_MODULE: _name_of(kind), "state": self.copy(value.state_dict(), (*path, _MODULE)),
                        "modes": [part.training for part in value.modules()]}
            if kind.__new__ is object.__new__:  # unlike an enumerator
                return {_OBJECT: _name_of(kind), "members": self.copy(vars(value), (*path, _OBJECT))}
        is_resource = hasattr(kind, "__exit__") and kind.__eq__ is object.__eq__  # a Path has __exit__ too
        if not path and (kind is collections.defaultdict or is_resource):
            return super()._copy_other(value, path)
        return {_LOST: value.lost_because if kind is Lost else f"a {kind.__name__}"}

    def _copy_list(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        if len(items) <= _CHUNK:
            return super()._copy_list(items, path)
        return {_CHUNKS: {start: self._chunk(items[start:start + _CHUNK], (*path, start)) for start in range(0, len(items), _CHUNK)}}

    def _chunk(self, items: list[Any], path: tuple[Any, ...]) -> Any:
        if path in self._known and are_equal(self._known[path][0], items):
            return self._known[path][1]
        copier = Copier()
        try:
            copied = copier.copy(items)
        except NoData:
            return super()._copy_list(items, path)
        if len(items) < _CHUNK or any(array.ndim for array in copier.arrays):  # these may still change
            return super()._copy_list(items, path)
        file = io.BytesIO()
        torch.save(plain(copied, "a list"), file)
        self._known[path] = copied, torch.frombuffer(bytearray(file.getvalue()), dtype=torch.uint8)
        return self._known[path][1]


def _name_of(kind: type) -> str:
    return f"{kind.__module__}.{kind.__qualname__}"


def _object_of(name: str, members: dict[str, Any]) -> Any:
    """Of the newest class of this name, which may be local to a function. None of its code runs."""
    classes: list[type] = [object]
    for kind in classes:
        classes += type.__subclasses__(kind)
    for kind in reversed(classes):
        if _name_of(kind) == name and not is_installed(kind.__module__):
            made: Any = object.__new__(kind)
            vars(made).update(members)
            return made
    raise InputError(f"the loop had made a {name}, and the resumed script has no such class")


def _module_of(name: str, state: dict[str, Any], modes: list[bool], modules: Sequence[torch.nn.Module]) -> torch.nn.Module:
    def shapes(tensors: dict[str, Any]) -> dict[str, Any]:
        return {key: getattr(tensor, "shape", None) for key, tensor in tensors.items()}

    for module in modules:
        if _name_of(type(module)) == name and shapes(module.state_dict()) == shapes(state):
            made = copy.deepcopy(module)
            made.load_state_dict(state)
            for part, mode in zip(made.modules(), modes):
                part.training = mode
            return made
    raise InputError(f"the loop had made a {name} that is like no kept module, so it cannot be restored; make it before the loop")


def unpacked(value: Any, modules: Sequence[torch.nn.Module], name: str) -> Any:
    """The reverse of a Packer, in place, for the variable `name`. A module becomes a copy of one of `modules`."""
    if isinstance(value, (dict, list, collections.deque)):
        for key, item in list(value.items() if isinstance(value, dict) else enumerate(value)):
            value[key] = unpacked(item, modules, name)
    if isinstance(value, dict) and _CHUNKS in value:
        chunks = [restored(torch.load(io.BytesIO(chunk.numpy().tobytes()), weights_only=True)) if is_array(chunk) else chunk
                  for chunk in value[_CHUNKS].values()]
        return [item for chunk in chunks for item in chunk]
    if isinstance(value, dict) and _OBJECT in value:
        return _object_of(value[_OBJECT], value["members"])
    if isinstance(value, dict) and _MODULE in value:
        return _module_of(value[_MODULE], value["state"], value["modes"], modules)
    if isinstance(value, dict) and _LOST in value:
        return Lost(value[_LOST], f"Let {name} hold numbers, texts and arrays, or assign it before the loop if it never changes")
    return tuple(unpacked(item, modules, name) for item in value) if type(value) is tuple else value
