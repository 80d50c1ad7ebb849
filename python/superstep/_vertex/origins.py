"""Where a value in a program may have come from, and what Python's operations and containers make of that. See flow.py."""

from __future__ import annotations

import collections
import dataclasses
import enum
import itertools
import operator
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Any

import numpy as np


class Origin(enum.Enum):
    ID = "an id"
    FROM_ID = "computed from an id"
    GIVEN = "a number of a column or a parameter"
    ABSENT = "None, infinity or MISSING"
    OTHER = "anything else"


@dataclasses.dataclass(frozen=True)
class Literal:
    value: Any
    counts_supersteps: bool = False


@dataclasses.dataclass(eq=False)
class Thing:
    """A module, a function or another object that the program refers to."""

    it: Any


@dataclasses.dataclass(eq=False)
class Box:
    """All containers or records that one place of the code makes. Its parts are by position or literal key, ITEMS, KEYS or PLACES."""

    names: Sequence[str] = ()  # of the positions
    is_dict: bool = False
    is_opaque: bool = False  # to libraries, as the vertex is
    parts: dict[Hashable, Value] = dataclasses.field(default_factory=dict)

    def key_of(self, name: str) -> Hashable:
        return self.names.index(name) if name in self.names else name


Value = frozenset[Any]  # all that it may be
ITEMS, KEYS, PLACES = object(), object(), object()  # the last are the ids that serve as positions in an array
EMPTY: Value = frozenset()
ID, FROM_ID, GIVEN, ABSENT, OTHER = (frozenset([origin]) for origin in Origin)
_SOME_CONSTANT = frozenset([Literal(0), Literal(1)])  # two, so that it decides no branch
LONGEST_PHASE = 8  # supersteps are told apart up to this number
_SAMPLE = 16  # of the elements of a container that is no part of the program
_FOLDED: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add, "-": operator.sub, "%": operator.mod, "//": operator.floordiv, "&": operator.and_, "==": operator.eq,
    "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def _names(text: str) -> frozenset[str]:
    return frozenset(text.split())


# Functions and methods of libraries, by what they return. All others compute from their arguments, and compare them with each other.
_COUNTS = _names("len bool any all isinstance type count_nonzero nunique total size shape ndim zeros ones empty zeros_like ones_like empty_like "
                 "isfinite isinf isnan seed Random RandomState default_rng SeedSequence PCG64 Philox below integers randint randrange "
                 "shuffle heapify clear print write debug info warning warn error")
_TESTS = _names("isin in1d searchsorted bisect bisect_left bisect_right array_equal equal not_equal less less_equal greater greater_equal "
                "eq ne lt le gt ge isdisjoint issubset issuperset")
_POSITIONS = _names("argmin argmax argsort argpartition argwhere lexsort nonzero flatnonzero where index")
_THE_SAME = _names("int int32 int64 uint64 VertexId array asarray copy deepcopy column_stack astype tolist reshape")
_AN_ITEM = _names("min max amin amax next item mode median_low median_high heappop heappushpop heapreplace choice")
_SOME_ITEMS = _names("list tuple set frozenset deque sorted sort reversed iter unique fromiter multimode elements islice sample choices "
                     "permutation roll flip partition take delete repeat tile")
_LAST_ITEMS = _names("filter filterfalse takewhile dropwhile nsmallest nlargest")
_SETS = _names("union intersection difference symmetric_difference union1d intersect1d setdiff1d setxor1d")
_JOINED = _names("chain merge append")
_FLATTENED = _names("from_iterable concatenate hstack ravel flatten")
_ARITHMETIC = _names("sum mean median pow divmod mod add subtract multiply round format join pack to_bytes crc32")


def one(member: Any) -> Value:
    return frozenset([member])


def union(values: Iterable[Value]) -> Value:
    return EMPTY.union(*values)


def boxes_in(value: Value) -> list[Box]:
    return [each for each in value if isinstance(each, Box)]


def literal_in(value: Value) -> Literal | None:
    """If it can be nothing else."""
    first = next(iter(value), None)
    return first if len(value) == 1 and isinstance(first, Literal) else None


def is_written(value: Value, types: Any = (int, float)) -> bool:
    """It can only be a constant of the program."""
    present = value - ABSENT
    return bool(present) and all(isinstance(each, Literal) and isinstance(each.value, types) and not each.counts_supersteps for each in present)


def scalars_in(value: Value) -> Value:
    return frozenset(each for each in value if isinstance(each, (Origin, Literal)))


def positions_in(value: Value) -> set[int]:
    return {key for box in boxes_in(value) for key in box.parts if isinstance(key, int)}


def field(value: Value, position: int) -> Value:
    """Of the records in it."""
    return contents(frozenset(boxes_in(value)), one(Literal(position)))


def contents(value: Value, key: Value = OTHER) -> Value:
    """What value[key] may be. An array of ids that is no Box has ids."""
    literal = literal_in(key)
    is_known = literal is not None and (isinstance(literal.value, str) or literal.value >= 0)
    found = [part for box in boxes_in(value) for place, part in box.parts.items()
             if place is ITEMS or (place not in (KEYS, PLACES) and (not is_known or (literal and place == literal.value)))]
    return union(found) | frozenset(each if isinstance(each, Origin) or is_written(one(each)) else Origin.OTHER
                                    for each in value if not isinstance(each, Box))


def part_of(value: Value, key: Hashable) -> Value:
    return union(box.parts.get(key, EMPTY) for box in boxes_in(value))


def dictionaries_in(value: Value) -> Value:
    return frozenset(box for box in boxes_in(value) if box.is_dict)


def keys_in(value: Value) -> Value:
    return part_of(value, KEYS)


def elements(value: Value) -> Value:
    """What a loop over it gives."""
    dictionaries = dictionaries_in(value)
    return keys_in(dictionaries) | contents(value - dictionaries)


def leaves(value: Value) -> Value:
    """The scalars at any depth."""
    seen, waiting = set(value), boxes_in(value)
    while waiting:
        new = union(part for key, part in waiting.pop().parts.items() if key is not PLACES) - seen
        seen |= new
        waiting += boxes_in(new)
    return scalars_in(frozenset(seen))


def holds_id(value: Value) -> bool:
    return bool(leaves(value) & (ID | FROM_ID))


def computed(value: Value) -> Value:
    """A number that is computed from it."""
    return FROM_ID if value & (ID | FROM_ID) else GIVEN if value & GIVEN else OTHER


class Heap:
    """Its boxes only grow."""

    def __init__(self) -> None:
        self.changes = 0
        self.given = GIVEN  # the origin of the numbers in arguments and tables
        self.last_phase = 0  # the largest number that a superstep has met
        self._made: dict[Hashable, Any] = {}

    def once(self, place: Hashable, make: Callable[[], Any]) -> Any:
        if place not in self._made:
            self._made[place] = make()
        return self._made[place]

    def add(self, value: Value, key: Hashable, more: Value) -> None:
        for box in boxes_in(value):
            known = box.parts.get(key, EMPTY)
            self.changes += not more <= known
            box.parts[key] = known | more

    def store(self, value: Value, key: Value, more: Value) -> None:
        """value[key] = more."""
        literal = literal_in(key)
        self.add(value, literal.value if literal and (isinstance(literal.value, str) or literal.value >= 0) else ITEMS, more)
        self.add(dictionaries_in(value), KEYS, key)
        self.add(value - dictionaries_in(value), PLACES, key & ID)

    def extend(self, value: Value, more: Value) -> None:
        for box in boxes_in(value):
            self.add(one(box), KEYS if box.is_dict else ITEMS, elements(more))
            if box.is_dict:
                self.add(one(box), ITEMS, contents(dictionaries_in(more)) | field(elements(more - dictionaries_in(more)), 1))

    def record(self, place: Hashable, fields: Iterable[Value], names: Sequence[str] = ()) -> Value:
        made = one(self.once(place, lambda: Box(names)))
        for position, each in enumerate(fields):
            self.add(made, position, each)
        return made

    def collection(self, place: Hashable, items: Value, keys: Value | None = None) -> Value:
        made = one(self.once(place, lambda: Box(is_dict=keys is not None)))
        self.add(made, ITEMS, items)
        self.add(made, KEYS, keys or EMPTY)
        return made

    def value_of(self, thing: Any, is_given: bool = False) -> Value:
        """Of a constant or a global variable, or of an argument if it `is_given`."""
        if isinstance(thing, np.generic):
            thing = thing.item()
        if thing is None or (isinstance(thing, (int, float)) and thing in (2**63 - 1, np.inf, -np.inf)):
            return ABSENT
        if isinstance(thing, (int, float, str)):
            return (OTHER if isinstance(thing, (bool, str)) else self.given) if is_given else one(Literal(thing))
        if type(thing).__module__.startswith("pandas"):
            return self.given  # a table, a column or an index
        place = id(thing), is_given
        if place not in self._made:
            self._made[place] = one(Thing(thing))  # which keeps the address in use
            if isinstance(thing, (tuple, list, set, frozenset, range, dict, collections.deque, np.ndarray)):
                self._made[place, "thing"], self._made[place] = thing, self._sample_of(thing, is_given)
        found: Value = self._made[place]
        return found

    def _sample_of(self, container: Any, is_given: bool) -> Value:
        def first(items: Iterable[Any]) -> list[Value]:
            return [self.value_of(each, is_given) for each in itertools.islice(items, _SAMPLE)]

        if isinstance(container, tuple) and len(container) <= _SAMPLE:
            return self.record(object(), first(container), getattr(container, "_fields", ()))
        if isinstance(container, dict):
            return self.collection(object(), union(first(container.values())), union(first(container)))
        return self.collection(object(), union(first(container.flat if isinstance(container, np.ndarray) else container)))

    def folded(self, symbol: str, left: Value, right: Value) -> Value | None:
        """The outcome of an operator, if both operands are known."""
        first, second = literal_in(left), literal_in(right)
        if not first or not second or symbol not in _FOLDED:
            return None
        try:
            outcome = _FOLDED[symbol](first.value, second.value)
            if first.counts_supersteps != second.counts_supersteps:
                phase = abs(second.value if first.counts_supersteps else first.value)
                if phase > LONGEST_PHASE:
                    return None
                self.last_phase = max(self.last_phase, int(phase))
        except (TypeError, ValueError, ArithmeticError):
            return None
        return one(Literal(outcome, first.counts_supersteps or second.counts_supersteps))

    def method(self, place: Hashable, receiver: Value, name: str, arguments: list[Value]) -> Value | None:
        """Of a container. None if it does what the function of that name does."""
        first, last = (arguments[0], arguments[-1]) if arguments else (EMPTY, EMPTY)
        if name in ("append", "appendleft", "add", "insert", "fill", "put"):
            self.add(receiver, ITEMS, last)
        elif name in ("extend", "extendleft", "update", "subtract", "sort", "reverse"):
            self.extend(receiver, first or receiver)
        elif name in ("get", "pop", "popleft", "setdefault"):
            if name == "setdefault":
                self.store(receiver, first, last)
            return contents(receiver, first or OTHER) | union(arguments[1:])
        elif name in ("items", "most_common", "popitem"):
            pair = self.record((place, 1), [keys_in(receiver), contents(receiver)])
            return pair if name == "popitem" else self.collection(place, pair)
        elif name in ("keys", "values"):
            return self.collection(place, keys_in(receiver) if name == "keys" else contents(receiver))
        elif name not in ("contains", "count", "remove", "discard"):
            return None
        return OTHER

    def function(self, place: Hashable, name: str, arguments: list[Value], keywords: dict[str, Value],
                 compare: Callable[[Value, Value], None]) -> Value:
        """Of Python or a library. For a method, the first argument is its receiver, unless that is a generator or a module."""
        first, last = (arguments[0], arguments[-1]) if arguments else (EMPTY, EMPTY)
        if name in ("heappush", "heappushpop", "heapreplace", "insort", "insort_left", "insort_right"):
            self.add(first, ITEMS, last)
            if name not in _AN_ITEM:
                return OTHER
        if name in ("minimum", "maximum", "where", "min", "max") and len(arguments) > 1:
            return union(arguments[name == "where":])
        if name in _AN_ITEM:
            chosen = elements(first) | keywords.get("default", last if name == "next" and len(arguments) > 1 else EMPTY)
            return chosen | self.collection(place, chosen) if name == "choice" and len(arguments) + len(keywords) > 1 else chosen
        if name in _THE_SAME:
            return first
        if name in ("list", "tuple") and all(positions_in(one(each)) for each in first) and not part_of(first, ITEMS):
            return self.record((place, 2), [field(first, i) for i in range(len(positions_in(first)))])
        if name in _SOME_ITEMS or name in _LAST_ITEMS:
            items = self.collection(place, elements(first if name in _SOME_ITEMS else last))
            return self.record((place, 1), [items, OTHER, OTHER]) if name == "unique" and any("return" in key for key in keywords) else items
        if name in _JOINED or name in _FLATTENED:
            return self.collection(place, elements(union(arguments) if name in _JOINED else elements(first)))
        if name in ("combinations", "permutations", "pairwise"):
            return self.collection(place, self.collection((place, 1), elements(first)))
        if name in ("zip", "zip_longest", "product", "enumerate"):
            fields = [part_of(first, PLACES) or OTHER, elements(first)] if name == "enumerate" else list(map(elements, arguments))
            return self.collection(place, self.record((place, 1), fields * (2 if "repeat" in keywords else 1)))
        if name in ("full", "full_like"):
            return self.collection(place, union(arguments[1:2]))
        if name in ("dict", "OrderedDict"):
            pairs = elements(frozenset(boxes_in(first)) - dictionaries_in(first))
            made = self.collection(place, contents(dictionaries_in(first)) | field(pairs, 1), keys_in(dictionaries_in(first)) | field(pairs, 0))
            for key, value in keywords.items():
                self.store(made, one(Literal(key)), value)
            return made
        if name in ("Counter", "defaultdict", "fromkeys"):
            items = union(arguments[1:]) if name == "fromkeys" else self.collection((place, 1), EMPTY)
            return self.collection(place, OTHER | items, EMPTY if name == "defaultdict" else elements(first))
        if name == "bincount":
            self.add(self.collection(place, OTHER), PLACES, leaves(first) & ID)
        if name in _POSITIONS:
            return self._number_or_array(place, part_of(first, PLACES) or OTHER)
        if name in _COUNTS or name == "bincount":
            return self._number_or_array(place, OTHER)
        if name in _ARITHMETIC:
            items = elements(first) if name in ("sum", "mean", "median") else leaves(union(arguments))
            return computed(items) | frozenset(boxes_in(items))
        operands = [*arguments, *(each for each in keywords.values() if boxes_in(each) or holds_id(each))]
        operands = [each for each in operands if not is_written(each, (str, bool)) and not any(box.is_opaque for box in boxes_in(each))]
        for left, right in itertools.combinations(operands, 2):
            compare(elements(left) if boxes_in(left) else left, elements(right) if boxes_in(right) else right)
        if name in _SETS:
            return self.collection(place, elements(first if name.startswith(("inter", "diff", "setdiff")) else union(operands)))
        found = OTHER if name in _TESTS else leaves(union(operands))
        if name in ("range", "arange") and not is_written(found):
            found = OTHER  # positions
        return self._number_or_array(place, _SOME_CONSTANT if is_written(found) else computed(found))

    def _number_or_array(self, place: Hashable, number: Value) -> Value:
        return number | self.collection(place, number)
