"""Passes of Numba's compiler for the places where it would silently differ from Python."""

from __future__ import annotations

import functools
import operator
from collections.abc import Callable
from typing import Any

import numba
from numba.core import analysis, compiler_machinery, errors, ir, ir_utils, types
from numba.extending import intrinsic, overload

from .._references import instructions_of
from .library import (
    CHECKED,
    CHECKED_FUNCTIONS,
    CHECKED_ROUNDINGS,
    OF_SEQUENCES,
    ArgumentType,
    is_among,
    is_list_argument,
    is_used_as_list,
    require_exact_float,
    require_signed,
)
from .lowering import emitted
from .members import assignment_of


def rewrite(function: Any, replacement: Callable[[Any, Any], list[Any]]) -> None:
    for block in function.blocks.values():
        block.body = [step for statement in block.body for step in replacement(block.scope, statement)]
    function._definitions = ir_utils.build_definitions(function.blocks)


def call_of(scope: Any, function: Any, arguments: list[Any], place: Any, result: Any = None) -> list[Any]:
    callee = scope.redefine("$callee", place)
    return [ir.Assign(ir.Global("callee", function, place), callee, place),
            ir.Assign(ir.Expr.call(callee, arguments, (), place), result or scope.redefine("$returned", place), place)]


def global_in(function: Any, variable: Any) -> Any:
    """None unless it stands for a global or captured variable."""
    source = ir_utils.guard(ir_utils.get_definition, function, variable)
    return source.value if isinstance(source, (ir.Global, ir.FreeVar)) else None


def _checked_assignment(scope: Any, statement: Any) -> list[Any]:
    """Numba would cast the value to the attribute's type, even with a loss."""
    if isinstance(statement, ir.SetAttr):
        return call_of(scope, assignment_of(statement.attr), [statement.target, statement.value], statement.loc)
    return [statement]


def _inequality_as_variable(scope: Any, statement: Any) -> list[Any]:
    """Numba types `!=` of an optional text as the constant True. This keeps that type from spreading, until AfterTyping mends it."""
    if not isinstance(statement, ir.Assign) or getattr(statement.value, "op", None) != "binop" or statement.value.fn is not operator.ne:
        return [statement]
    outcome = scope.redefine("$differs", statement.loc)
    return [ir.Assign(statement.value, outcome, statement.loc), *call_of(scope, present, [outcome], statement.loc, statement.target)]


@functools.cache
def _check_of_variable(name: str) -> Any:
    text = f"the variable {name!r} has no value; only vertex.value lasts between supersteps"
    return intrinsic(lambda _, flag: emitted(types.none(types.boolean), lambda code, flag: code.raise_if(flag, UnboundLocalError, text)))


def _live_at_entry(blocks: dict[int, Any]) -> set[str]:
    """Numba's own analysis leaves out the variables that no assignment reaches."""
    live, assigned = analysis.compute_use_defs(blocks)
    count = -1
    while count != (count := sum(map(len, live.values()))):
        for label, block in blocks.items():
            for successor in block.terminator.get_targets():
                live[label] |= live[successor] - assigned[label]
    return set(live[min(blocks)])


def _check_unassigned_variables(function: Any) -> None:
    """Gives a flag to each variable that may be read before it is assigned. Numba would read any bits."""
    entry, doubtful = function.blocks[min(function.blocks)], _live_at_entry(function.blocks)
    flags = {name: entry.scope.redefine("$is_unassigned", entry.loc) for name in doubtful if not name.startswith("$")}
    # Python 3.12 saves the variable of a comprehension before it, even if that has no value.
    instructions: list[Any] = instructions_of(function.func_id.func)
    put_aside = {(each.argval, each.positions.lineno) for each in instructions if each.opname == "LOAD_FAST_AND_CLEAR"}

    def checked(scope: Any, statement: Any) -> list[Any]:
        target = statement.target.name if isinstance(statement, ir.Assign) else ""
        read = [variable.name for variable in statement.list_vars()]
        if target:
            read.remove(target)
        read = [name for name in read if (name, statement.loc.line) not in put_aside]
        steps = [step for name in read if name in flags for step in call_of(scope, _check_of_variable(name), [flags[name]], statement.loc)]
        steps.append(statement)
        if target in flags:
            steps.append(ir.Assign(ir.Const(False, statement.loc), flags[target], statement.loc))
        return steps

    entry.body[function.arg_count:function.arg_count] = [ir.Assign(ir.Const(True, entry.loc), flag, entry.loc) for flag in flags.values()]
    rewrite(function, checked)


@compiler_machinery.register_pass(mutates_CFG=False, analysis_only=False)
class BeforeTyping(compiler_machinery.FunctionPass):
    _name = "superstep_before_typing"

    def __init__(self) -> None:
        super().__init__()

    def run_pass(self, state: Any) -> bool:
        rewrite(state.func_ir, _checked_assignment)
        rewrite(state.func_ir, _inequality_as_variable)
        _check_unassigned_variables(state.func_ir)
        state.typingctx.refresh()  # so that it knows the functions that are called now
        return True


def _without_none(type_: Any) -> Any:
    return types.unliteral(type_.type if isinstance(type_, types.Optional) else type_)


@intrinsic
def present(_: Any, value: Any) -> Any:
    return emitted(_without_none(value)(_without_none(value)), lambda code, present: code.retained(_without_none(value), present))


@numba.njit
def _is_true(value: Any) -> bool:
    return value is not None and bool(present(value))


@numba.njit
def _is_equal(first: Any, second: Any) -> bool:
    if first is None or second is None:
        return first is None and second is None
    return bool(present(first) == present(second))


@numba.njit
def _differs(first: Any, second: Any) -> bool:
    return not _is_equal(first, second)


WITH_NONE = {bool: _is_true, operator.not_: numba.njit(lambda value: not _is_true(value)),
             operator.eq: _is_equal, operator.ne: _differs, operator.is_: _is_equal, operator.is_not: _differs}


@overload(bool, strict=False)
def _truth_of_optional(value: Any) -> Any:
    return (lambda value: _is_true(value)) if isinstance(value, types.Optional) else None


@overload(float, strict=False)
def _real_of_truth(value: Any) -> Any:
    return (lambda value: 1.0 if value else 0.0) if isinstance(value, types.Boolean) else None


def _operation_in(state: Any, statement: Any) -> tuple[Any, list[Any]]:
    """The operator or function, and its operands."""
    if isinstance(statement, (ir.SetItem, ir.StaticSetItem)):
        return operator.setitem, [statement.target, statement.value]
    expression: Any = statement.value if isinstance(statement, ir.Assign) else None
    form = getattr(expression, "op", None)
    if form == "call":
        return getattr(state.typemap[expression.func.name], "typing_key", None), expression.args
    if form in ("binop", "inplace_binop"):
        return expression.fn, [expression.lhs, expression.rhs]
    return (expression.fn, [expression.value]) if form == "unary" else (None, [])


def _mistake_in(operation: Any, operands: list[Any]) -> str | None:
    if operation in (operator.eq, operator.ne) and types.unicode_type in operands and any(isinstance(each, types.Number) for each in operands):
        return "a number is compared with a string; inside a program, vertices and categories are numbers"
    is_tested = operation in (bool, operator.not_) and any(map(is_list_argument, operands))
    if is_tested or (operation in OF_SEQUENCES and (is_used_as_list(*operands) or is_used_as_list(*operands[::-1]))):
        return "write list() around this argument"
    changes = (operator.setitem, operator.iadd, operator.isub, operator.imul, operator.itruediv, operator.ior, operator.iand)
    if operation not in changes or not isinstance(operands[0], (types.Array, types.List, types.DictType)):
        return None
    if isinstance(operands[0], types.Array) and not operands[0].mutable:
        return "this array cannot be changed; change its copy()"
    kept, given = (getattr(each, "value_type", getattr(each, "dtype", each)) for each in operands)
    return "a float is stored among integers" if isinstance(kept, types.Integer) and isinstance(given, types.Float) else None


def _typed_call(state: Any, scope: Any, function: Any, operands: list[Any], statement: Any) -> list[Any]:
    """In place of an operation."""
    callee, call = call_of(scope, function, operands, statement.loc, statement.target)
    state.typingctx.refresh()
    type_ = state.typemap[callee.target.name] = state.typingctx.resolve_value_type(function)
    state.calltypes[call.value] = state.typingctx.resolve_function_type(type_, tuple(types.unliteral(state.typemap[each.name]) for each in operands), {})
    return [callee, call]


def _checked_operation(state: Any, scope: Any, statement: Any) -> list[Any]:
    operation, operands = _operation_in(state, statement)
    given = [state.typemap[operand.name] for operand in operands]
    if mistake := _mistake_in(operation, list(map(_without_none, given))):
        raise errors.TypingError(f"«{mistake}»", statement.loc)
    if operation is operator.contains and isinstance(given[0], ArgumentType) and isinstance(given[1], (types.Number, types.Boolean)):
        return _typed_call(state, scope, is_among, operands, statement)
    form = getattr(statement.value, "op", None) if isinstance(statement, ir.Assign) else None
    arithmetic = statement.value.immutable_fn if form == "inplace_binop" else operation if form == "binop" else None
    if arithmetic in list(CHECKED) and state.typemap[statement.target.name] == types.int64:
        return _typed_call(state, scope, CHECKED[arithmetic], operands, statement)
    if form == "call" and not statement.value.kws and not statement.value.vararg and state.typemap[statement.target.name] == types.int64:
        if (operation, len(operands)) in list(CHECKED_FUNCTIONS):
            return _typed_call(state, scope, CHECKED_FUNCTIONS[operation, len(operands)], operands, statement)
        if operation in list(CHECKED_ROUNDINGS) and given == [types.float64]:
            return _typed_call(state, scope, CHECKED_ROUNDINGS[operation], operands, statement)
    if operation not in list(WITH_NONE) or types.none in given or not any(isinstance(each, types.Optional) for each in given):
        return [statement]
    if operation in (operator.is_, operator.is_not) and len(set(map(_without_none, given))) > 1:
        return [statement]
    if not all(isinstance(_without_none(each), (types.Number, types.Boolean, types.UnicodeType)) for each in given):
        return [statement]
    if isinstance(state.typemap[statement.target.name], types.Literal):
        state.typemap.update({statement.target.name: types.boolean})
    return _typed_call(state, scope, WITH_NONE[operation], operands, statement)  # Numba would raise for None


def _integers_among_floats(state: Any) -> set[str]:
    """The variables that Numba turns into floats where Python keeps an integer."""
    found = set()
    for statement in (each for block in state.func_ir.blocks.values() for each in block.find_insts(ir.Assign)):
        operation, sources = _operation_in(state, statement)
        if operation is not min and operation is not max:
            sources = statement.value.incoming_values if getattr(statement.value, "op", None) == "phi" else [statement.value]
        if _without_none(state.typemap[statement.target.name]) == types.float64:
            found |= {each.name for each in sources if isinstance(each, ir.Var) and state.typemap[each.name] == types.int64}
    return found


def _checked_for_floats(state: Any, names: set[str], scope: Any, statement: Any) -> list[Any]:
    if not isinstance(statement, ir.Assign) or statement.target.name not in names:
        return [statement]
    check = ir.Assign(statement.target, scope.redefine("$checked", statement.loc), statement.loc)
    state.typemap[check.target.name] = types.none
    return [statement, *_typed_call(state, scope, require_exact_float, [statement.target], check)]


def _checked_for_sign(state: Any, scope: Any, statement: Any) -> list[Any]:
    """Numba takes an unsigned operand for a signed one if the other is signed."""
    is_binary = isinstance(statement, ir.Assign) and getattr(statement.value, "op", None) in ("binop", "inplace_binop")
    steps = []
    for operand in _operation_in(state, statement)[1] if is_binary and state.typemap[statement.target.name] == types.int64 else ():
        if state.typemap[operand.name] == types.uint64:
            check = ir.Assign(operand, scope.redefine("$checked", statement.loc), statement.loc)
            state.typemap[check.target.name] = types.none
            steps += _typed_call(state, scope, require_signed, [operand], check)
    return [*steps, statement]


@compiler_machinery.register_pass(mutates_CFG=False, analysis_only=False)
class AfterTyping(compiler_machinery.FunctionPass):
    _name = "superstep_after_typing"

    def __init__(self) -> None:
        super().__init__()

    def run_pass(self, state: Any) -> bool:
        rewrite(state.func_ir, functools.partial(_checked_for_floats, state, _integers_among_floats(state)))
        rewrite(state.func_ir, functools.partial(_checked_for_sign, state))
        rewrite(state.func_ir, functools.partial(_checked_operation, state))
        return True
