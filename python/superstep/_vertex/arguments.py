"""The arguments of one call. Vertices, categories and times among them become the numbers that a program works with."""

from __future__ import annotations

import datetime
import inspect
import os
import zlib
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from .._earlier_hashes import hash_functions
from .._edges import encoded
from .._runtime import InputError
from .cells import microseconds
from .definition import Definition
from .ids import RENUMBERED, check_categories, check_vertex_program
from .kinds import (
    ANYTHING,
    CATEGORY,
    REAL,
    TIME,
    VERTEX,
    Kind,
    Number,
    Object,
    kind_of,
    without_none,
)

if TYPE_CHECKING:
    from ..graph import Graph

VERTEX_PARAMETERS = ("source", "target", "sources", "targets")


def _declared_kind(function: Callable[..., Any], parameter: inspect.Parameter) -> Kind | None:
    annotation = parameter.annotation
    if annotation is parameter.empty:
        return REAL if isinstance(parameter.default, float) else None
    if isinstance(annotation, str):  # postponed by "from __future__ import annotations"
        annotation = eval(annotation, function.__globals__)
    try:
        kind = kind_of(without_none(annotation)[0])
    except TypeError as error:
        if any(number.name in str(annotation) for number in (VERTEX, CATEGORY, TIME)):
            raise TypeError(f"parameter {parameter.name}: {error}") from None
        return None
    is_bare = isinstance(kind, Object) and not kind.elements and kind.container not in (str, bytes, object)
    return None if is_bare else kind


def _guessed_kind(graph: Graph, name: str, value: Any) -> Kind:
    is_label = isinstance(value, (tuple, frozenset)) and value in graph._ids_of_labels
    if not is_label and (isinstance(value, (list, tuple, set, frozenset, dict, range)) or np.ndim(value) == 1):
        element = _guessed_kind(graph, name, next(iter(value), None))
        if element is ANYTHING:
            return ANYTHING
        if isinstance(value, dict):
            return Object(dict, (element, ANYTHING))
        return Object(type(value) if type(value) in (tuple, set, frozenset) else list, (element,))
    if isinstance(value, (datetime.date, np.datetime64)):
        return TIME
    if isinstance(value, str) or is_label or (name in VERTEX_PARAMETERS and isinstance(value, (int, np.integer))):
        return VERTEX
    return ANYTHING


def _holds_integers(value: Any) -> bool:
    first = next(iter(value), None) if isinstance(value, (list, tuple, set, frozenset, dict, range)) or np.ndim(value) == 1 else value
    return isinstance(first, (int, np.integer)) and not isinstance(first, bool)


def _canonical(value: Any) -> str:
    """The same text in every process."""
    if isinstance(value, Mapping):
        return repr(sorted(map(_canonical, value.items())))
    if isinstance(value, (set, frozenset)):
        return repr(sorted(map(_canonical, value)))
    if isinstance(value, (list, tuple)):
        return f"[{','.join(map(_canonical, value))}]"
    if callable(value) or hasattr(value, "__array__") or type(value).__repr__ is object.__repr__:
        return f"{getattr(value, 'shape', '')} {hash_functions(value)}"
    return repr(value)


class Arguments:
    """Takes the program's parameters out of `keywords`. Local."""

    def __init__(self, definition: Definition, graph: Graph, positional: Sequence[Any], keywords: dict[str, Any]) -> None:
        parameters = {each.name: (definition.compute, each) for each in definition.parameters}
        for each in definition.master_parameters:
            parameters.setdefault(each.name, (definition.master or definition.compute, each))
        for each in definition.result_parameters:
            parameters.setdefault(each.name, (definition.result or definition.compute, each))
        given = dict(zip(parameters, positional))
        if len(given) < len(positional) or given.keys() & keywords.keys():
            raise TypeError(f"{definition.compute.__name__}() takes a graph, and once each: {', '.join(parameters) or 'nothing else'}")
        self._definition, self._graph = definition, graph
        self.given: dict[str, Any] = {}
        self.kinds: dict[str, Kind] = {}
        self._undeclared_integers = []
        for name, (function, parameter) in parameters.items():
            value = self.given[name] = given.get(name, keywords.pop(name, parameter.default))
            if value is parameter.empty:
                raise TypeError(f"{definition.compute.__name__}() needs the argument {name}")
            declared = _declared_kind(function, parameter)
            self.kinds[name] = declared or _guessed_kind(graph, name, value)
            if not declared and self.kinds[name] is ANYTHING and _holds_integers(value) and not isinstance(parameter.default, int):
                self._undeclared_integers.append(name)
        self.words: list[bytes] = []  # for the vertices among them
        self.owners: list[str] = []  # the parameter of each word
        self.samples = self._converted(self._note_vertex, lambda text: 0)  # have the right types

    def digest(self) -> int:
        """For checkpoints."""
        return zlib.crc32(encoded(_canonical(self.given)))

    def _note_vertex(self, name: str, vertex: Any) -> int:
        self.words.append(os.fsencode(self._graph._word_of(f"{name}:", vertex)))
        self.owners.append(name)
        return 0

    def _converted(self, id_of: Callable[[str, Any], int], category_of: Callable[[Any], int]) -> dict[str, Any]:
        def converted(name: str, value: Any) -> Any:
            def convert(kind: Number, number: Any) -> Any:
                if kind is VERTEX:
                    return id_of(name, number)
                if kind is CATEGORY:
                    return category_of(number)
                return microseconds(number) if kind is TIME else kind.checked(number)

            try:
                if isinstance(value, (datetime.timedelta, np.timedelta64)):
                    return int(np.timedelta64(value, "us").astype(np.int64))
                return None if value is None else self.kinds[name].mapped(value, convert)
            except (TypeError, ValueError, OverflowError) as error:
                raise InputError(f"{name}: {str(error).removeprefix(f'{name}: ')}") from None

        return {name: converted(name, value) for name, value in self.given.items()}

    def require_right_ids(self, has_names: bool) -> None:
        """`has_names`: the graph has names or negative ids. It must have been loaded."""
        labels = self._graph._ids_of_labels
        has_numbers = self._graph._native.has_signed_ids() or any(isinstance(label, int) for label in labels)
        if has_numbers and self._undeclared_integers:
            raise InputError(f"{self._undeclared_integers[0]}: {RENUMBERED}, so annotate the parameter with superstep.VertexId or with int")
        check_categories(self._definition, self.kinds, self.given)
        if has_names or labels:
            check_vertex_program(self._definition, self.kinds, self.given, has_numbers)

    def resolved(self, ids: np.ndarray, categories: list[str]) -> Mapping[str, Any]:
        """`ids` are those of `words`."""
        def category_of(text: Any) -> int:
            if str(text) not in categories:
                raise InputError(f"no column has the text {text!r}")
            return categories.index(str(text))

        found = iter(ids.tolist())
        return self._converted(lambda name, vertex: next(found), category_of)
