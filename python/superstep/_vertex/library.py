"""Python's and NumPy's functions where Numba's own are slow, sort unstably, take no `key`, or wrap around."""

from __future__ import annotations

import math
import operator
from typing import Any

import numba
import numpy as np
from numba.core import types
from numba.cpython.listobj import ListInstance
from numba.extending import intrinsic, models, overload, register_model

from .frame import POINTER, VOID
from .lowering import INLINED, Values, emitted


class ArgumentType(types.Array):
    """A list or array among a call's arguments. Its elements are followed by the same in ascending order."""

    def __init__(self, dtype: Any, is_list: bool) -> None:
        self.is_list = is_list
        super().__init__(dtype, 1, "C", readonly=True, name=f"{'list' if is_list else 'array'} argument of {dtype}")

    @property
    def key(self) -> Any:
        return "argument", self.dtype, self.is_list

    def unify(self, context: Any, other: Any) -> Any:
        """As a plain array, a list would lose its meaning."""
        return None if self.is_list else super().unify(context, other)


register_model(ArgumentType)(models.ArrayModel)
OF_SEQUENCES = (operator.add, operator.iadd, operator.mul, operator.imul, operator.eq, operator.ne, operator.lt, operator.le,
                operator.gt, operator.ge)


def is_list_argument(type_: Any) -> bool:
    return isinstance(type_, ArgumentType) and type_.is_list


def is_used_as_list(type_: Any, other: Any) -> bool:
    """In one OF_SEQUENCES. Beside an array or a float, a list can only stand for an array."""
    return is_list_argument(type_) and (is_list_argument(other) or not isinstance(other, (types.Array, types.Float)))


@intrinsic
def _in_order(_: Any, argument: Any) -> Any:
    ordered = argument.copy()

    def emit(code: Values, value: Any) -> Any:
        array = code.context.make_array(argument)(code.context, code.builder, value)
        return code.array(ordered, code.builder.gep(array.data, [array.nitems]), [array.nitems])

    return emitted(ordered(argument), emit)


@numba.njit
def is_among(argument: Any, item: Any) -> bool:
    ordered, low = _in_order(argument), 0
    count = len(ordered)
    while count > 1:
        low += count // 2 if ordered[low + count // 2] <= item else 0
        count -= count // 2
    return bool(count == 1 and ordered[low] == item)


@intrinsic
def _sort_integers(_: Any, numbers: Any) -> Any:
    def emit(code: Values, value: Any) -> None:
        if isinstance(numbers, types.List):
            listed = ListInstance(code.context, code.builder, numbers, value)
            first, count = listed.data, listed.size
        else:
            array = code.context.make_array(numbers)(code.context, code.builder, value)
            first, count = array.data, array.nitems
        code.service("sort_integers", VOID, code.builder.bitcast(first, POINTER), count)

    return emitted(types.none(numbers), emit)


def _are_integers(items: Any) -> bool:
    is_flat = isinstance(items, types.List) or (isinstance(items, types.Array) and (items.ndim, items.layout) == (1, "C"))
    return is_flat and bool(items.dtype == types.int64)


@numba.njit
def _reorder(items: Any, keys: Any, reverse: bool) -> None:
    """A merge sort, which keeps the order of equal keys."""
    count, width = len(items), 1
    order = list(range(count))
    merged = order.copy()
    while width < count:
        for low in range(0, count, 2 * width):
            middle, high = min(low + width, count), min(low + 2 * width, count)
            i, j = low, middle
            for k in range(low, high):
                if i == middle or (j < high and (keys[order[i]] < keys[order[j]] if reverse else keys[order[j]] < keys[order[i]])):
                    merged[k], j = order[j], j + 1
                else:
                    merged[k], i = order[i], i + 1
        order, merged, width = merged, order, 2 * width
    before = items.copy()
    for k in range(count):
        items[k] = before[order[k]]


def sort_in_place(items: Any, reverse: Any = False) -> None:
    """Stands for items.sort() in compiled code, as the next do for sorted(), np.sort() and items.reverse()."""


def sorted_list(items: Any, reverse: Any = False) -> Any:
    pass


def sorted_array(items: Any) -> Any:
    pass


def reverse_in_place(items: Any) -> None:
    pass


@overload(sort_in_place, **INLINED)
def _sort(items: Any, reverse: Any = False) -> Any:
    def of_integers(items: Any, reverse: Any = False) -> None:
        _sort_integers(items)
        if reverse:
            reverse_in_place(items)

    if _are_integers(items) and items.mutable:
        return of_integers
    return (lambda items, reverse=False: _reorder(items, items, reverse)) if isinstance(items, types.List) else lambda items, reverse=False: items.sort()


@overload(sorted_list, **INLINED)
def _sorted(items: Any, reverse: Any = False) -> Any:
    def of_copy(items: Any, reverse: Any = False) -> Any:
        listed = list(items)
        sort_in_place(listed, reverse)
        return listed

    return of_copy


@overload(sorted_array, **INLINED)
def _sorted_array(items: Any) -> Any:
    def of_copy(items: Any) -> Any:
        copy = items.copy()
        _sort_integers(copy)
        return copy

    return of_copy if isinstance(items, types.Array) and _are_integers(items) else lambda items: np.sort(items)


@overload(reverse_in_place, strict=False)
def _reverse(items: Any) -> Any:
    def by_swaps(items: Any) -> None:
        for i in range(len(items) // 2):
            items[i], items[-1 - i] = items[-1 - i], items[i]

    return by_swaps


@numba.njit
def _best(keys: Any, is_largest: bool) -> int:
    """Its position; the first of several."""
    if len(keys) == 0:
        raise ValueError("min() or max() of nothing")
    best = 0
    for i in range(1, len(keys)):
        if keys[best] < keys[i] if is_largest else keys[i] < keys[best]:
            best = i
    return best


# These are inlined before Numba inlines lambdas, so `key` may use the variables around it. A comprehension would be a closure.

def sorted_by(items: Any, key: Any, reverse: Any) -> Any:
    listed, keys = list(items), []
    for item in listed:
        keys.append(key(item))
    _reorder(listed, keys, reverse)
    return listed


def sort_by(items: Any, key: Any, reverse: Any) -> None:
    keys = []
    for item in items:
        keys.append(key(item))
    _reorder(items, keys, reverse)


def best_by(items: Any, key: Any, is_largest: Any) -> Any:
    listed, keys = list(items), []
    for item in listed:
        keys.append(key(item))
    return listed[_best(keys, is_largest)]


def best_by_or(items: Any, key: Any, is_largest: Any, default: Any) -> Any:
    listed, keys = list(items), []
    for item in listed:
        keys.append(key(item))
    return listed[_best(keys, is_largest)] if listed else default


itself = numba.njit(lambda item: item)


def _checked(name: str) -> Any:
    def emit(code: Values, first: Any, second: Any) -> Any:
        result = getattr(code.builder, f"{name}_with_overflow")(first, second)
        code.raise_if(code.builder.extract_value(result, 1), OverflowError, "an integer does not fit 64 bits")
        return code.builder.extract_value(result, 0)

    return intrinsic(lambda _, first, second: emitted(types.int64(types.int64, types.int64), emit))


_add, _subtract, _multiply = _checked("sadd"), _checked("ssub"), _checked("smul")


@numba.njit
def _power(base: int, exponent: int) -> int:
    if exponent < 0 or (exponent > 63 and abs(base) > 1):
        raise OverflowError("a power is no integer of 64 bits")
    result = 1
    for _ in range(exponent if exponent <= 63 else 2 - exponent % 2):
        result = _multiply(result, base)
    return result


@numba.njit
def _shifted(number: int, places: int) -> int:
    if not 0 <= places < 64 or (number << places) >> places != number:
        raise OverflowError("an integer does not fit 64 bits")
    return number << places


@numba.njit
def require_exact_float(number: int) -> None:
    if number != 2**63 - 1 and not -2**53 <= number <= 2**53:
        raise OverflowError("an integer of more than 53 bits shares a variable with floats")


@numba.njit
def require_signed(number: Any) -> None:
    if number > np.uint64(2**63 - 1):
        raise OverflowError("an unsigned integer of 64 bits meets a signed one")


@numba.njit
def _total(numbers: Any, start: int) -> int:
    for number in numbers:
        start = _add(start, number)
    return start


def _checked_rounding(function: Any) -> Any:
    @numba.njit
    def rounded(number: float) -> int:
        if not -2.0**63 <= number < 2.0**63:
            raise OverflowError("a float is no integer of 64 bits")
        return function(number)  # type: ignore[no-any-return]

    return rounded


CHECKED_FUNCTIONS = {(sum, 1): numba.njit(lambda numbers: _total(numbers, 0)), (sum, 2): _total, (pow, 2): _power}  # with so many arguments
CHECKED_ROUNDINGS = {function: _checked_rounding(function) for function in (int, round, math.floor, math.ceil, math.trunc)}
CHECKED = {operator.add: _add, operator.sub: _subtract, operator.mul: _multiply, operator.pow: _power, operator.lshift: _shifted}
