"""Finds in a vertex program's code what Python would run without an error, though it cannot be meant."""

from __future__ import annotations

import dis
import inspect
import random
from typing import Any

import numpy as np

from .._references import instructions_of
from .._runtime import InputError, warn
from .definition import Definition
from .functions import attributes_in, globals_of, with_helpers
from .kinds import TEXT, Record


def _holds_text(constant: Any) -> bool:
    return isinstance(constant, str) or (isinstance(constant, (tuple, list, set, frozenset, dict)) and any(map(_holds_text, constant)))


def _tests_for_none(first: dis.Instruction, second: dis.Instruction) -> bool:
    is_none = first.opname == "LOAD_CONST" and first.argval is None
    return first.opname.endswith("_NONE") or (is_none and second.opname in ("IS_OP", "COMPARE_OP"))


def _never_none(definition: Definition) -> set[str]:
    """Attributes."""
    fields = [("value", definition.value)]
    for kind in (definition.value, definition.message, definition.state):
        if isinstance(kind, Record):
            fields += zip(kind.names, kind.fields)
    others = {column.attribute for column in (*definition.vertex_columns, *definition.edge_columns)}
    return {name for name, _ in fields} - {name for name, kind in fields if not kind.is_fixed} - others


def _draws_without_seed(steps: list[dis.Instruction], outside: dict[str, Any]) -> bool:
    steps = [each for each in steps if each.opname not in ("PUSH_NULL", "PRECALL")]
    drawn: list[tuple[str, bool]] = []  # each function of a module of random numbers, and whether it gets arguments
    for place, each in enumerate(steps[:-3]):
        module = outside.get(each.argval) if each.opname == "LOAD_GLOBAL" else None
        if module is random or (module is np and steps[place + 1].argval == "random"):
            name, following = steps[place + 1 + (module is np):][:2]
            drawn.append((str(name.argval), not following.opname.startswith("CALL")))
    return ("seed", True) not in drawn and not all(has_seed and (name == "default_rng" or name[:1].isupper()) for name, has_seed in drawn)


def check_for_mistakes(definition: Definition, is_limited: bool) -> None:
    columns = (*definition.vertex_columns, *definition.edge_columns)
    numbers = {"id", "target", "source", *(each.attribute for each in columns)} - {each.attribute for each in columns if each.kind == TEXT}
    never_none, functions = _never_none(definition), with_helpers([definition.compute])
    for function in functions:
        name, steps = function.__name__, instructions_of(function)
        outside = {**globals_of(function), **inspect.getclosurevars(function).nonlocals}
        for first, second, third in zip(steps, steps[1:], steps[2:]):
            attribute = first.argval if first.opname == "LOAD_ATTR" else None
            other = outside.get(second.argval) if second.opname in ("LOAD_GLOBAL", "LOAD_DEREF") else None
            is_text = _holds_text(second.argval if second.opname == "LOAD_CONST" else other)
            if attribute in numbers and is_text and third.opname in ("COMPARE_OP", "CONTAINS_OP"):
                raise InputError(f"{name}() compares .{attribute}, which is a number, with a string. Pass the name of a vertex as a "
                                 "parameter, and declare a column of texts as str")
            if attribute in never_none and _tests_for_none(second, third):
                raise InputError(f"{name}(): .{attribute} is never None. A VertexId, Category or Time starts as superstep.MISSING, "
                                 "and a number as 0")
            is_local = function is definition.compute and first.opname.startswith("LOAD_FAST")
            if is_local and first.argval == function.__code__.co_varnames[1] and _tests_for_none(second, third):
                raise InputError(f"{name}(): {first.argval} is never None; `not {first.argval}` is true if there is none")
        if _draws_without_seed(steps, outside):
            warn(f"{name}() draws random numbers that differ from run to run; use context.random(vertex.id)")
    if not (is_limited or definition.only_improves or definition.master or any("vote_to_halt" in attributes_in(each) for each in functions)):
        warn(f"{definition.compute.__name__}() does not call vertex.vote_to_halt(), so the run will not end")
