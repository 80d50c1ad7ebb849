"""What changes in the loop and was not given to keep(), such as a moving average or the patience of early stopping. Functions are local.

It is searched for from the variables of the training function and of those that it has called to get a batch, and is named by its
path: the parameters and buffers of modules, other tensors with the shape of a kept one, and the numbers in objects of the script.
"""

from __future__ import annotations

import contextlib
import inspect
import itertools
import sys
import types
import weakref
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

import torch

from .. import _runtime
from .._references import is_library
from .._runtime import InputError
from . import _internals
from ._in_place import members_of, numbers_of
from ._kept_objects import is_a
from ._tensors import is_distributed
from ._values import checksum

_DEEPEST, _MOST_VISITED = 4, 100_000  # from one variable; modules may be nested deeper
_MOST_COMPARED_ELEMENTS = 4096  # of a tensor that is no copy, as in a frozen encoder
_OF_MODULES = ("_parameters", "_buffers", "_modules")
_NOT_SEARCHED = (str, int, float, torch.optim.Optimizer, torch.utils.data.Dataset, torch.utils.data.DataLoader)
Path = tuple[Any, ...]  # a function, its variable, and keys


def frames_of_script() -> list[types.FrameType]:
    """From the training function inwards."""
    frames: list[types.FrameType] = []
    frame = inspect.currentframe()
    while frame is not None and not (frames and frame.f_globals.get("__package__") == __package__):
        if frame.f_globals.get("__package__") not in (__package__, "superstep"):
            frames.append(frame)
        frame = frame.f_back
    return frames[::-1]


def variables_of(frame: types.FrameType) -> dict[str, Any]:
    local = frame.f_locals
    found = {**{name: frame.f_globals[name] for name in frame.f_code.co_names if name in frame.f_globals}, **local}
    if type(local) is dict and frame.f_code.co_flags & inspect.CO_OPTIMIZED:
        local.clear()  # up to Python 3.12 it is a copy, which would keep a batch alive
    return found


def _items_of(holder: Any) -> Any:
    return holder if isinstance(holder, (list, tuple)) else members_of(holder)


def _shown(path: Path) -> str:
    return ".".join(str(key) for key in path[1:] if key not in _OF_MODULES)


def is_installed(module: str) -> bool:
    """Whether the module of this name is a library's, and not the script's."""
    return is_library(module) or "-packages" in (getattr(sys.modules.get(module), "__file__", None) or "")


def is_of_the_script(item: Any) -> bool:
    """A module, or an object whose class is not installed. What yields samples is restored by reading it again."""
    kind = type(item)
    if issubclass(kind, torch.nn.Module):
        return True
    return not is_installed(kind.__module__) and not any(hasattr(kind, name) for name in ("__iter__", "__next__", "__getitem__"))


class Copies:
    """`covered` are the ids of what is restored in another way, and `shapes` those of the kept tensors."""

    def __init__(self, covered: Collection[int], shapes: Collection[torch.Size], is_kept: Callable[[torch.Tensor], Any]) -> None:
        self._shapes, self._seen = shapes, set(covered)
        self._frames: dict[str, types.FrameType] = {}
        self._first: dict[Path, tuple[weakref.ref[torch.Tensor], torch.Size, Any]] = {}  # each tensor, its shape and its mark
        self._numbers: dict[Path, dict[Any, Any]] = {}  # of what holds them, such as the count of an average's updates
        self._objects: dict[Path, type] = {}  # of the script
        self._changed: set[Path] = set()
        for frame in frames_of_script():
            function = frame.f_code.co_name
            function += "'" * sum(other.rstrip("'") == function for other in self._frames)
            for name, value in sorted(variables_of(frame).items()):
                for path, item in filter(None, itertools.islice(self._search((function, name), value, _DEEPEST), _MOST_VISITED)):
                    if not isinstance(item, torch.Tensor):
                        self._frames[function] = frame
                        self._objects[path], self._numbers[path] = type(item), numbers_of(item)
                    elif not is_kept(item):
                        self._frames[function] = frame
                        self._first[path] = weakref.ref(item), item.shape, self._mark(item)
        for path, holders in self._present(self._first):
            for length, holder in enumerate(holders[:-1], 2):
                if path[:length] not in self._numbers:
                    self._numbers[path[:length]] = numbers_of(holder)

    def _search(self, path: Path, item: Any, depth: int) -> Iterator[tuple[Path, Any] | None]:
        """Gives None for all else that it visits."""
        yield None
        if type(item) in (torch.Tensor, torch.nn.Parameter) or is_distributed(item):
            is_like_kept = item.layout == torch.strided and not item.is_nested and item.shape in self._shapes and (item.dim() or path[2:])
            if item.is_cpu and (is_like_kept or (path[-2] in _OF_MODULES and item.layout == torch.strided)):
                yield path, item
        elif depth > 0 and id(item) not in self._seen and not issubclass(type(item), _NOT_SEARCHED) and not is_a(item, "Metric"):
            self._seen.add(id(item))
            items = _items_of(item)
            if items and is_of_the_script(item):
                yield path, item
            for key, part in list(items.items()) if isinstance(items, dict) else enumerate(items):
                if type(key) in (str, int):
                    is_free = key in _OF_MODULES or issubclass(type(part), torch.nn.Module)
                    yield from self._search((*path, key), part, depth - (not is_free))

    def _mark(self, tensor: Any) -> Any:
        """PyTorch does not count a change by way of `.data`, as is usual for an average."""
        values = (tensor.to_local() if is_distributed(tensor) else tensor).detach()
        is_read = tensor.shape in self._shapes or values.numel() <= _MOST_COMPARED_ELEMENTS or values.is_inference()
        return checksum(values) if is_read else (id(tensor), _internals.changes_of(tensor))

    def _present(self, paths: Iterable[Path]) -> Iterator[tuple[Path, list[Any]]]:
        """The paths that still lead somewhere, each with all that is on it."""
        variables = {function: variables_of(frame) for function, frame in self._frames.items()}
        for path in paths:
            with contextlib.suppress(LookupError, TypeError):
                yield path, list(itertools.accumulate(path[2:], lambda item, key: _items_of(item)[key], initial=variables[path[0]][path[1]]))

    def _changed_numbers(self, path: Path, holder: Any) -> dict[Any, Any]:
        return {name: value for name, value in numbers_of(holder).items() if value != self._numbers[path].get(name)}

    def state(self) -> dict[str, Any]:
        """Of those that have changed."""
        state: dict[str, Any] = {}
        for path, (*_, item) in self._present(self._objects):
            if type(item) is self._objects[path] and (changed := self._changed_numbers(path, item)):
                state[repr(path)] = {"name": _shown(path), "own_numbers": changed}
        for path, (*holders, tensor) in self._present(self._first):
            reference, shape, mark = self._first[path]
            if is_distributed(first := reference()):  # FSDP2 puts others in its place for a while
                if self._mark(first) != mark:
                    raise InputError(f"{_shown(path)} is sharded and changes in the loop, and is not kept; give {path[1]} to keep()")
                continue
            is_new, can_be_assigned = tensor is not first, bool(holders) and not isinstance(holders[-1], tuple)
            if type(tensor) not in (torch.Tensor, torch.nn.Parameter) or tensor.shape != shape or (is_new and not can_be_assigned):
                continue  # the script uses the name for something else
            if path in self._changed or self._mark(tensor) != mark:
                self._changed.add(path)
                numbers = [self._changed_numbers(path[:length], holder) for length, holder in enumerate(holders, 2)]
                state[repr(path)] = {"name": _shown(path), "values": tensor.detach(), "is_new": is_new, "numbers": numbers}
        return state

    def load(self, state: dict[str, Any]) -> None:
        for path, (*_, item) in self._present(self._objects):
            if "own_numbers" in state.get(repr(path), ()):
                members_of(item).update(state.pop(repr(path))["own_numbers"])
        for path, (*holders, tensor) in self._present(self._first):
            if "values" in state.get(repr(path), ()) and state[repr(path)]["values"].shape == tensor.shape:
                saved = state.pop(repr(path))
                self._changed.add(path)
                if saved["is_new"] and not isinstance(tensor, torch.nn.Parameter):
                    _items_of(holders[-1])[path[-1]] = saved["values"].clone()
                else:
                    with torch.inference_mode(tensor.is_inference()):
                        tensor.detach().copy_(saved["values"])
                for holder, numbers in zip(holders, saved["numbers"]):
                    for name, value in numbers.items():
                        members_of(holder)[name] = value
        for saved in state.values() if _runtime.rank() == 0 else ():  # a further rank gets the state of rank 0, which alone may have them
            raise InputError(f"the loop had changed {saved['name']}, which the resumed script lacks or has in another shape; make it "
                             "before the loop, under the same name")
