"""In a graph with names or negative ids, a program sees the vertices numbered from 0. These checks refuse a program whose
answer would show these numbers, or depend on taking them for the user's. In any graph, they refuse one that takes the
number of a category for a vertex. Functions are local."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Hashable, Iterator, Mapping
from typing import Any, NoReturn

from .._runtime import InputError
from .definition import Definition, items_of_value
from .flow import Flow, Method, Site
from .kinds import (
    ANYTHING,
    CATEGORY,
    INTEGER,
    REAL,
    UNSIGNED,
    VERTEX,
    Kind,
    Number,
    Record,
    parts_of,
)
from .origins import (
    ABSENT,
    EMPTY,
    FROM_ID,
    GIVEN,
    ID,
    ITEMS,
    KEYS,
    OTHER,
    Box,
    Literal,
    Value,
    boxes_in,
    contents,
    elements,
    field,
    holds_id,
    is_written,
    keys_in,
    one,
    positions_in,
    scalars_in,
    union,
)

RENUMBERED = "the vertices of this graph have other numbers inside a program"


class _IdFlow(Flow):
    """Refuses comparisons of ids with the user's numbers."""

    def __init__(self, has_numbers: bool, remedy: str) -> None:
        """`has_numbers`: the user's ids are numbers, so arithmetic on ids is wrong too. Among names it only breaks ties."""
        super().__init__()
        self._ids, self._remedy = ID | FROM_ID if has_numbers else ID, remedy
        self._compared: dict[tuple[Site, tuple[int, ...]], tuple[Value, Value]] = {}

    def refuse(self, site: Site, mistake: str) -> NoReturn:
        raise InputError(f"{site.function}(), line {site.line}, {mistake}, but {RENUMBERED}; {self._remedy}")

    def compare(self, site: Site, left: Value, right: Value, path: tuple[int, ...] = ()) -> None:
        if (left & self._ids and right & GIVEN) or (left & GIVEN and right & self._ids):
            self.refuse(site, "compares an id with a number of a column or a parameter")
        earlier = self._compared.get((site, path), (EMPTY, EMPTY))
        self._compared[site, path] = earlier[0] | scalars_in(left), earlier[1] | scalars_in(right)
        if len(path) > 2 or not boxes_in(left | right):
            return
        positions = positions_in(left) & positions_in(right)
        for position in sorted(positions):
            self.compare(site, field(left, position), field(right, position), (*path, position))
        if not positions:  # element by element, as arrays do
            first, second = (elements(frozenset(boxes_in(side))) | scalars_in(side) - OTHER if boxes_in(side) else side for side in (left, right))
            self.compare(site, first, second, (*path, -1))

    def require_no_literal_ids(self) -> None:
        """After all runs. What holds either an id or a mark such as -1 may be compared with a literal."""
        for (site, _), sides in self._compared.items():
            for ids, other in sides, sides[::-1]:
                if ids & self._ids and ids <= self._ids | ABSENT and is_written(other, (int, float, str)):
                    self.refuse(site, "compares an id with a fixed number" if is_written(other) else
                                "takes an id for a name, so that a number is compared with a string")


def _numbers_in(kind: Kind, value: Value, name: str) -> Iterator[tuple[str, Kind, Value]]:
    """The parts of a value that have no declared parts of their own."""
    parts = parts_of(kind)
    if isinstance(kind, Record):
        for position, part in enumerate(parts):
            yield from _numbers_in(part, field(value, position), f"{name}.{kind.names[position]}")
    elif parts:
        if len(parts) == 2:
            yield from _numbers_in(parts[0], keys_in(value), name)
        yield from _numbers_in(parts[-1], contents(frozenset(boxes_in(value))) | value & FROM_ID, name)
    else:
        yield name, kind, value - frozenset(boxes_in(value)) if isinstance(kind, Number) else value


class _ProgramFlow(_IdFlow):
    """A message has what was sent, whatever its declared type. Supersteps and the places that send are followed one by one, so
    that one type may carry an id there and a count back."""

    _given_kinds: tuple[Kind, ...] = (INTEGER, UNSIGNED, REAL)

    def __init__(self, definition: Definition, has_numbers: bool) -> None:
        super().__init__(has_numbers, "declare a column or a parameter that holds vertices as superstep.VertexId, and pass a fixed "
                                      "vertex as such a parameter")
        self._definition, self._has_numbers = definition, has_numbers
        self._vertex, self._context = Box(is_opaque=True), Box(is_opaque=True)
        self._sent: dict[Site, Value] = {}
        self._targets: dict[Site, Value] = {}
        self._aggregated, self._returned = Box(), EMPTY
        self._vertex.parts = {each.attribute: self._declared(each.kind, GIVEN) for each in definition.vertex_columns}
        self._vertex.parts.update({"id": ID, "degree": OTHER, "value": self._declared(definition.value, OTHER)})
        for name in "edges", "in_edges":
            fields = [ID, OTHER, *(self._declared(each.kind, GIVEN) for each in definition.edge_columns)]
            edge = self.heap.record(name, fields, definition.edge_class(name == "in_edges")._fields)
            self._vertex.parts[name] = one(Box(parts={ITEMS: edge, KEYS: ID}))
        self._context.parts = {"vertex_count": OTHER, "state": self._declared(definition.state, OTHER)}

    def _declared(self, kind: Kind, number: Value) -> Value:
        if isinstance(kind, Number):
            return ID if kind is VERTEX else number if kind in self._given_kinds else OTHER
        parts = [self._declared(each, number) for each in parts_of(kind)]
        if isinstance(kind, Record):
            return self.heap.record(object(), parts, kind.names)
        is_dict = getattr(kind, "container", None) is dict
        return self.heap.collection(object(), parts[-1] if parts else OTHER, (parts[0] if parts else OTHER) if is_dict else None)

    def _with_names(self, place: Hashable, kind: Kind, value: Value) -> Value:
        """A plain tuple becomes the declared record."""
        if not isinstance(kind, Record):
            return value
        fields = [self._with_names((place, i), part, contents(value - ABSENT, one(Literal(i)))) for i, part in enumerate(kind.fields)]
        return self.heap.record((place, "record"), fields, kind.names)

    def assign(self, place: Hashable, box: Box, name: str, value: Value) -> None:
        if box in (self._vertex, self._context):
            value = self._with_names(place, self._definition.value if box is self._vertex else self._definition.state, value)
        super().assign(place, box, name, value)

    def method(self, site: Site, place: tuple[Any, ...], method: Method, arguments: list[Value], keywords: dict[str, Value]) -> Value:
        if method.receiver not in (self._vertex, self._context):
            return super().method(site, place, method, arguments, keywords)
        arguments = [*arguments, *(value for name, value in keywords.items() if name != "unknown_target")] or [OTHER]
        if method.name == "send":
            self._targets[site] = self._targets.get(site, EMPTY) | arguments[0]
        if method.name in ("send", "send_to_neighbors"):
            self._sent[site] = self._sent.get(site, EMPTY) | self._with_names(place, self._definition.message, arguments[-1])
        found = OTHER
        for each in self._definition.aggregators:
            if Literal(each.name) in arguments[0] and method.name == "aggregate":
                self.heap.add(one(self._aggregated), each.name, self._with_names((place, each.name), each.kind, arguments[-1]))
            elif Literal(each.name) in arguments[0] and method.name == "aggregated":
                found = ABSENT | self._aggregated.parts.get(each.name, EMPTY)
        return found

    def follow(self, kinds: Mapping[str, Kind], given: Mapping[str, Any]) -> None:
        definition, context = self._definition, one(self._context)
        arguments = {name: self.heap.value_of(given[name], is_given=True) if kind is ANYTHING else self._declared(kind, GIVEN)
                     for name, kind in kinds.items()}
        for superstep in itertools.takewhile(lambda superstep: superstep < 4 + 2 * self.heap.last_phase, itertools.count()):
            self._context.parts["superstep"] = one(Literal(superstep, counts_supersteps=True))
            received, self._sent = self._sent, {}
            for site, message in received.items() or [(None, EMPTY)]:
                messages = self.heap.collection((superstep, site), message)
                self.run(superstep, definition.compute, [one(self._vertex), messages, context], arguments)
            if definition.master:
                self.run(superstep, definition.master, [context], arguments)
        if definition.result is items_of_value:
            self._returned = self._vertex.parts["value"]
        elif definition.result:
            self._returned = self.run("result", definition.result, [one(self._vertex)], arguments)

    def _cells_of_rows(self) -> Iterator[tuple[str, Kind, Value]]:
        """Those whose place in a row is plain: of tuples, and the keys and values of a dictionary of two columns."""
        row, returned = self._definition.row, self._returned - ABSENT
        assert isinstance(row, Record)
        count = len(row.fields)
        rows = returned if not boxes_in(returned) or (positions_in(returned) and scalars_in(elements(returned)) and count > 1) else elements(returned)
        cells = [field(rows, position) for position in range(count)] if positions_in(rows) == set(range(count)) else [rows] * (count == 1)
        if not cells and count == 2 and not positions_in(rows):
            cells = [keys_in(returned), contents(frozenset(boxes_in(returned)))]
        for name, kind, cell in zip(row.names, row.fields, cells):
            yield from _numbers_in(kind, cell, f"the result's column {name!r}")

    def _stored(self) -> list[tuple[str, Kind, Value]]:
        definition = self._definition
        return [*_numbers_in(definition.value, self._vertex.parts["value"], "vertex.value"),
                *_numbers_in(definition.state, self._context.parts["state"], "context.state"),
                *(self._cells_of_rows() if definition.result else ())]

    def require_right_ids(self) -> None:
        function = self._definition.compute.__name__
        self.require_no_literal_ids()
        for site, target in self._targets.items():
            if target & GIVEN or (self._has_numbers and is_written(target)):
                self.refuse(site, "sends to a number that is not declared as a vertex")
        for name, kind, value in self._stored():
            if kind is not VERTEX and holds_id(value):
                example = "" if isinstance(kind, Number) else ", as in list[VertexId]"
                raise InputError(f"{function}() stores an id, or what it computes from one, in {name}, but {RENUMBERED}; declare it "
                                 f"as superstep.VertexId{example}, and the result shows the vertex")
            if kind is VERTEX and value & GIVEN:
                raise InputError(f"{function}() stores a number of a column or a parameter in {name}, but {RENUMBERED}; declare that "
                                 "column or parameter as superstep.VertexId too")
            if kind is VERTEX and any(is_written(one(each), int) and each.value >= 0 for each in value - ABSENT):
                raise InputError(f"{function}() stores a fixed number in {name}, but {RENUMBERED}; store superstep.MISSING for no "
                                 "vertex, or pass the vertex as a parameter that is declared as superstep.VertexId")


class _CategoryFlow(_ProgramFlow):
    """Follows categories in place of the user's numbers."""

    _given_kinds = (CATEGORY,)
    _REMEDY = "declare a column or a parameter as superstep.VertexId if it holds vertices, and as superstep.Category if it holds other texts"

    def __init__(self, definition: Definition) -> None:
        super().__init__(definition, has_numbers=False)
        self.heap.given = OTHER

    def refuse(self, site: Site, mistake: str) -> NoReturn:
        raise InputError(f"{site.function}(), line {site.line}, {mistake}, but a Category is no vertex; {self._REMEDY}")

    def require_right_ids(self) -> None:
        for site, target in self._targets.items():
            if target & GIVEN:
                self.refuse(site, "sends to a column or a parameter")
        for name, kind, value in self._stored():
            if kind is VERTEX and value & GIVEN:
                raise InputError(f"{self._definition.compute.__name__}() stores a Category in {name}, which is a vertex; {self._REMEDY}")


def check_categories(definition: Definition, kinds: Mapping[str, Kind], given: Mapping[str, Any]) -> None:
    """`kinds` and `given` are of its arguments."""
    if any(cell.kind is CATEGORY for column in (*definition.vertex_columns, *definition.edge_columns) for cell in column.cells):
        flow = _CategoryFlow(definition)
        flow.follow(kinds, given)
        flow.require_right_ids()


def check_vertex_program(definition: Definition, kinds: Mapping[str, Kind], given: Mapping[str, Any], has_numbers: bool) -> None:
    """`kinds` and `given` are of its arguments. See _IdFlow for `has_numbers`."""
    flow = _ProgramFlow(definition, has_numbers)
    flow.follow(kinds, given)
    flow.require_right_ids()


def check_array_program(start: Any, send: Callable[..., Any], apply: Callable[..., Any]) -> None:
    """For superstep.pregel() on a graph with names. An array stands for its elements."""
    remedy = "use vertices.names, or a vertex_program with superstep.VertexId, or vertices.places if these numbers are meant"
    flow = _IdFlow(False, remedy)
    vertices = one(Box(is_opaque=True, parts={"ids": ID}))
    values = flow.run("start", start, [vertices], {}) if callable(start) else OTHER
    for step in range(2):
        received = flow.run(("send", step), send, [values, vertices], {})
        values = union([values, flow.run(("apply", step), apply, [values, received, vertices], {})])
    flow.require_no_literal_ids()
    if holds_id(values):
        raise InputError(f"the values would hold vertices.ids, but {RENUMBERED}; {remedy}")
