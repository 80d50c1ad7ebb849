"""The plain data that the loop changes in the script's variables: counters, histories, the best weights. Functions are local.

A state is taken while the script waits for its next batch, and is restored while it waits for its first one. So each variable gets the
value that it has at that place in an undisturbed run.
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import ctypes
import functools
import inspect
import sys
import time
import types
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any

import torch

from .. import _runtime
from ._batch_shares import shares_of
from ._copies import frames_of_script, is_installed, is_of_the_script, variables_of
from ._data import (
    Copier,
    NoData,
    Packer,
    are_equal,
    elements_of,
    is_array,
    unpacked,
)
from ._in_place import Originals, filled, members_of
from ._lost import Lost
from ._values import checksum, copied

_MOST_COMPARED_ELEMENTS = 4096  # of an array, in every step
_MOST_SEARCHED_ITEMS = 64  # of a container of objects
_DEEPEST = 3  # objects between a variable and an attribute
_CLOCKS = [(clock, clock()) for clock in (time.time, time.monotonic)]
Place = tuple[str, Any, Callable[[Any], None]]  # its name, its value, and what assigns another


def _is_a_time(value: Any) -> bool:
    """The clock of another launch means nothing to this one."""
    return type(value) is float and not value.is_integer() and any(start <= value <= clock() for clock, start in _CLOCKS)


def _may_be_set_by_a_signal(code: types.CodeType, name: str, value: Any) -> bool:
    """A flag that asks the loop to stop must not stop the next launch."""
    return type(value) is bool and (name in code.co_cellvars or name not in code.co_varnames)


def _may_hold_the_loop(frame: types.FrameType) -> bool:
    """A generator between the job and the loop holds batches, which belong to one number of ranks."""
    return not frame.f_code.co_flags & inspect.CO_GENERATOR and not is_installed(frame.f_globals.get("__name__", ""))


def _assign(frame: types.FrameType, name: str, value: Any) -> None:
    code = frame.f_code
    if name not in (*code.co_varnames, *code.co_cellvars, *code.co_freevars):
        frame.f_globals[name] = value
        return
    frame.f_locals[name] = value
    if sys.version_info < (3, 13):  # there it is a copy
        ctypes.pythonapi.PyFrame_LocalsToFast(ctypes.py_object(frame), ctypes.c_int(0))


def _has_variables(item: Any) -> bool:
    """The attributes of modules have a keeper of their own."""
    return type(item) in (types.SimpleNamespace, argparse.Namespace) or (is_of_the_script(item) and not isinstance(item, torch.nn.Module))


def _shapes_of(value: Any) -> list[tuple[int, ...]]:
    """Of what may have a row for each sample of a batch, such as a hidden state."""
    return [tuple(item.shape) for item in (value if type(value) is tuple else [value]) if is_array(item) and item.ndim]


class _Variable:
    """NoData unless its first value is plain data, and small or an array."""

    def __init__(self, first: Any) -> None:
        copier = Copier()
        self._copy = copier.copy(first)
        self._checksums = [(array, checksum(array)) for array in copier.arrays if elements_of(array) <= _MOST_COMPARED_ELEMENTS]
        self._first, self._originals = first, Originals(first)
        self._chunks: dict[Any, Any] = {}
        self.has_changed = self._is_large = False

    def state(self, name: str, value: Any, most_elements: int, older: Collection[int]) -> dict[str, Any] | None:
        """None while it has not changed."""
        self.has_changed = (self.has_changed or not are_equal(self._copy, value)
                            or any(checksum(array) != first for array, first in self._checksums))
        if not self.has_changed:
            return None
        packer = Packer(most_elements, self._chunks, older)
        packed = packer.copy(value)
        if packer.is_large and not self._is_large and _runtime.rank() == 0:
            _runtime.warn(f"{name} has grown large, and saving it takes time; if it is a cache, move it into the data set")
        self._is_large |= packer.is_large
        return {"value": packed, "ranks": _runtime.size(), "replaced": list(self._originals.replaced()) if value is self._first else None}


class Variables:
    """Those that exist when the loop begins, in the training function and in those that it has called to get a batch, with the
    attributes of the script's objects. `covered` are the ids of what is restored in another way, which has so many `elements`
    and includes `modules`."""

    def __init__(self, covered: Collection[int], elements: int, modules: Sequence[torch.nn.Module]) -> None:
        self._covered, self._most_elements, self._modules = covered, 2**22 + 8 * elements, modules
        self._older: dict[int, Any] = dict.fromkeys(covered)  # it holds the others, so that their ids stay theirs
        self._frames = list(filter(_may_hold_the_loop, frames_of_script()))
        self._variables: dict[str, _Variable] = {}
        for key, value, _ in self._places():
            if is_of_the_script(value):
                self._older[id(value)] = value
            with contextlib.suppress(NoData):
                if not _is_a_time(value):
                    self._variables[key] = _Variable(value)

    def _places(self) -> Iterator[Place]:
        """In the functions that have not returned since."""
        running, seen = frames_of_script(), set[int]()
        calls = collections.Counter[str]()
        for frame in self._frames:
            calls[function := frame.f_code.co_name] += 1
            for name, value in sorted(variables_of(frame).items()) if frame in running else ():
                if not _may_be_set_by_a_signal(frame.f_code, name, value):
                    yield from self._within((f"{function}{calls[function]} {name}", value, functools.partial(_assign, frame, name)), seen)

    def _within(self, place: Place, seen: set[int]) -> Iterator[Place]:
        key, value, _ = place
        if id(value) in self._covered or id(value) in seen:
            return
        yield place
        if type(value) in (dict, list) and len(value) <= _MOST_SEARCHED_ITEMS:
            for name, item in list(value.items() if type(value) is dict else enumerate(value)):
                if _has_variables(item):
                    yield from self._within((f"{key}[{name!r}]", item, functools.partial(value.__setitem__, name)), seen)
        members = members_of(value)
        if members and members is not value and key.count(".") < _DEEPEST and _has_variables(value):
            seen.add(id(value))
            for name, member in list(members.items()):
                yield from self._within((f"{key}.{name}", member, functools.partial(members.__setitem__, name)), seen)

    def state(self) -> dict[str, Any]:
        """Of those that have changed."""
        states = {}
        for key, value, _ in self._places():
            with contextlib.suppress(NoData):
                if key in self._variables and (state := self._variables[key].state(_name_in(key), value, self._most_elements, self._older)):
                    states[key] = state
        return states

    def load(self, states: dict[str, Any], plan: Sequence[Any]) -> None:
        """`plan` is that of the batches."""
        for key, present, assign in list(self._places()):
            if key not in states:
                continue
            state, name = states[key], _name_in(key)
            value = unpacked(copied(state["value"]), self._modules, name)
            if type(present) is collections.defaultdict and type(value) is dict:
                value = collections.defaultdict(present.default_factory, value)
            shares = shares_of(plan, state["ranks"]) if state["ranks"] != _runtime.size() else set()
            if _shapes_of(value) != _shapes_of(present) and any(shares.intersection(shape) for shape in _shapes_of(value)):
                value = Lost(f"an array that may have a row for each example of one of {state['ranks']} ranks",
                             f"Make {name} an attribute of a kept module, or keep the number of ranks, as --spares does")
            self._variables.setdefault(key, _Variable(None)).has_changed = True
            assign(value if state["replaced"] is None else filled(present, value, state["replaced"]))


def _name_in(key: str) -> str:
    return key.partition(" ")[2]
