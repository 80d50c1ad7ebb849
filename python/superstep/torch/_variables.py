"""The script's variables that the loop changes: counters, running means, lists of losses. Functions are local.

A state is taken while the script waits for its next batch, and is restored while it waits for its first one. So each variable gets the
value that it has at that place in an undisturbed run.
"""

from __future__ import annotations

import ctypes
import dataclasses
import sys
import time
import types
from collections.abc import Iterator
from typing import Any

import numpy as np
import torch

from .. import _runtime
from ._copies import frames_of_script, is_installed, variables_of
from ._values import checksum

_MOST_ELEMENTS = 4096  # of an array or list whose content is compared in every step
_CLOCKS = [(clock, clock()) for clock in (time.time, time.monotonic)]


def _is_array(value: Any) -> bool:
    if type(value) is torch.Tensor:
        return bool(value.is_cpu and value.layout == torch.strided and not value.is_nested)
    return type(value) is np.ndarray and value.dtype.kind in "biufc"


def _is_number(value: Any) -> bool:
    return type(value) in (bool, int, float) or isinstance(value, (np.number, np.bool_)) or (_is_array(value) and value.ndim == 0)


def _is_list_of_numbers(value: Any) -> bool:
    return type(value) is list and set(map(type, value)) <= {bool, int, float}


def _is_small(value: Any) -> bool:
    if _is_array(value):
        return bool(np.prod(value.shape) <= _MOST_ELEMENTS)
    return type(value) is list and len(value) <= _MOST_ELEMENTS and _is_list_of_numbers(value)


def _is_a_time(value: Any) -> bool:
    """The clock of another launch means nothing to this one."""
    return type(value) is float and not value.is_integer() and any(start <= value <= clock() for clock, start in _CLOCKS)


def _may_be_set_by_a_signal(frame: types.FrameType, name: str, value: Any) -> bool:
    """A flag that asks the loop to stop must not stop the next launch."""
    code = frame.f_code
    return type(value) is bool and (name in code.co_cellvars or name not in code.co_varnames)


def _assign(frame: types.FrameType, name: str, value: Any) -> None:
    code = frame.f_code
    if name not in (*code.co_varnames, *code.co_cellvars, *code.co_freevars):
        frame.f_globals[name] = value
        return
    frame.f_locals[name] = value
    if sys.version_info < (3, 13):  # there it is a copy
        ctypes.pythonapi.PyFrame_LocalsToFast(ctypes.py_object(frame), ctypes.c_int(0))


@dataclasses.dataclass
class _Variable:
    first: Any
    mark: int | None  # the checksum of the first value, unless that is large
    has_changed: bool = False

    def can_hold(self, value: Any) -> bool:
        """False if the script uses the name for something else."""
        if _is_array(value) and value.ndim > 0:
            return _is_array(self.first) and value.shape == self.first.shape
        return _is_number(value) or _is_list_of_numbers(value)

    def differs_from(self, value: Any) -> bool:
        if self.mark is None:
            return value is not self.first
        return checksum(value) != self.mark


class Variables:
    """Those that exist when the loop begins, in the training function and in those that it has called to get a batch."""

    def __init__(self) -> None:
        self._frames = [frame for frame in frames_of_script() if not is_installed(frame.f_globals.get("__name__", ""))]
        self._variables: dict[str, _Variable] = {}
        for key, frame, name, value in self._present():
            if _is_a_time(value) or _may_be_set_by_a_signal(frame, name, value):
                continue
            if value is None or _is_number(value) or _is_small(value):
                self._variables[key] = _Variable(value, checksum(value))
            elif _is_array(value):
                self._variables[key] = _Variable(value, None)

    def _present(self) -> Iterator[tuple[str, types.FrameType, str, Any]]:
        """Of the functions that have not returned since."""
        running = frames_of_script()
        for depth, frame in enumerate(self._frames):
            for name, value in variables_of(frame).items() if frame in running else ():
                yield f"{frame.f_code.co_name}:{depth}:{name}", frame, name, value

    def state(self) -> dict[str, Any]:
        """Of those that have changed."""
        state = {}
        for key, frame, name, value in self._present():
            variable = self._variables.get(key)
            if variable is None or _may_be_set_by_a_signal(frame, name, value) or not variable.can_hold(value):
                continue
            if variable.has_changed or variable.differs_from(value):
                variable.has_changed = True
                state[key] = {"value": value, "is_new": value is not variable.first}
        return state

    def load(self, state: dict[str, Any]) -> None:
        for key, frame, name, present in list(self._present()):
            if key not in state:
                continue
            value, is_new = state[key]["value"], state[key]["is_new"]
            variable = self._variables.setdefault(key, _Variable(present, None))
            if not variable.can_hold(value):
                if _runtime.rank() == 0:
                    _runtime.warn(f"{name} had the shape {tuple(value.shape)} and now has another, so it starts anew")
                continue
            variable.has_changed = True
            if is_new or type(value) is not type(present) or not (_is_array(value) or type(value) is list):
                _assign(frame, name, value.clone() if isinstance(value, torch.Tensor) else value)
            elif isinstance(present, torch.Tensor):
                with torch.inference_mode(present.is_inference()):
                    present.detach().copy_(value)
            else:
                present[slice(None) if type(present) is list else ...] = value
