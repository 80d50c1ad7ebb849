"""One call of a vertex program. The engine calls these methods; see VertexProgram in native/vertex/vertex_program.hpp."""

from __future__ import annotations

import copy
import dataclasses
import functools
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NoReturn

import numpy as np

from .._rows.numbering import shown_vertices
from .._rows.rows import Rows
from .._runtime import Error, InputError
from .._steps import has_checkpoints, options_with_effect
from ..vertex import Context, MasterContext, Vertex, _Effects
from .arguments import Arguments
from .cells import FIRST_CATEGORY
from .columns import edge_table, vertex_tables
from .constants import Constants
from .definition import Definition
from .functions import attributes_in, with_helpers
from .kinds import CATEGORY, ENCODING, Array, Record, numbers_in
from .outcome import Outcome
from .records import Fields, Messages, searchable
from .reductions import Reduction

if TYPE_CHECKING:
    from ..graph import Graph

RETURNS_NOTHING = "the function returns nothing: assign vertex.value, and call vertex.send()"


@dataclasses.dataclass
class Code:
    """The addresses of compiled functions; 0 for those that the interpreter runs."""

    compute: int = 0
    priority: int = 0
    result: int = 0
    reductions: dict[str, int] = dataclasses.field(default_factory=dict)
    owners: list[Any] = dataclasses.field(default_factory=list)  # of their memory

    def set_address(self, role: str, address: int) -> None:
        """`role` is compute, priority, result, or a colon and the name of a reduction."""
        if role.startswith(":"):
            self.reductions[role[1:]] = address
        else:
            setattr(self, role, address)


def _cells_in(row: Any, count: int) -> Any:
    """Tuples in a row stand for their fields if it has too few."""
    cells = row if isinstance(row, (tuple, Fields)) else (row,)
    while len(cells) < count and any(isinstance(cell, tuple) for cell in cells):
        cells = tuple(inner for cell in cells for inner in (cell if isinstance(cell, tuple) else (cell,)))
    if len(cells) != count:
        raise TypeError(f"a row has {len(cells)} cells, and result_columns has {count}")
    return cells


class Run:
    """Making one is collective."""

    def __init__(self, definition: Definition, graph: Graph, arguments: Arguments, code: Code, values: Any, has_own_checkpoints: bool) -> None:
        """`has_own_checkpoints`: the call names their directory, so they may be those of release 0.5.0."""
        self.definition, self.arguments, self.code, self.has_own_checkpoints = definition, arguments, code, has_own_checkpoints
        read = {name for function in with_helpers([definition.compute, definition.result]) for name in attributes_in(function)}
        self.vertex_tables = vertex_tables(graph, definition.vertex_columns, values, has_own_checkpoints)
        self.edge_table = edge_table(graph, definition.edge_columns, has_own_checkpoints or has_checkpoints({}))
        self.digest: str | None = None  # stands for the functions and arguments in the key of a stored result
        self.first_value = definition.value.pack(definition.value.initial())
        if code.compute and not definition.value.is_fixed:
            self.first_value = self.encoded(self.first_value, is_value=True)
        self.overflow = ""  # what compiled code could not compute as Python does
        self.first_state = self.state = definition.state.pack(definition.state.initial())
        self.reads_edges = bool(read & {"edges", "in_edges"} or definition.only_improves or definition.edge_columns or not code.compute)
        self.reads_weights = graph.weighted or "weight" in read
        self.aggregates: list[Any] = []
        self._graph = graph

    def begin(self, names: Any, named: np.ndarray, categories: list[str], vertex_count: int, seed: int, has_zones: bool) -> int:
        self._names = names
        self._has_zones = has_zones or any(table.has_zones for table in [*self.vertex_tables, self.edge_table])
        self.arguments.require_right_ids(names is not None)
        categories = [""] * FIRST_CATEGORY + categories
        self.categories, self.vertex_count, self.seed = categories, vertex_count, seed
        resolved = self.arguments.resolved(named, categories)
        self._of_compute: Mapping[str, Any] = {each.name: resolved[each.name] for each in self.definition.parameters}
        self._of_master = {each.name: resolved[each.name] for each in self.definition.master_parameters}
        self._of_result = {each.name: resolved[each.name] for each in self.definition.result_parameters}
        if not self.code.compute:
            self._of_compute, self._of_result = (
                {name: searchable(value) for name, value in each.items()} for each in (self._of_compute, self._of_result))
            return 0
        self._constants = Constants({name: resolved[name] for name in self.definition.compiled_parameters}, self.arguments.kinds, categories)
        return self._constants.address

    def apart_from_arguments(self, value: Any) -> Any:
        """With a copy of each argument in it, as all vertices of a rank share these."""
        if type(value) is tuple:
            return tuple(map(self.apart_from_arguments, value))
        is_shared = isinstance(value, (list, set, dict)) and any(value is each for each in self._of_compute.values())
        return copy.deepcopy(list(value) if isinstance(value, list) else value) if is_shared else value

    def name_of(self, id_: int) -> Any:
        """Of a vertex of this rank."""
        return shown_vertices(np.array([id_], np.int64), self._names, self._graph._labels).tolist()[0]

    def begin_superstep(self, aggregates: list[bytes | None], state: bytes) -> None:
        self.aggregates = [data and each.kind.unpack(data) for each, data in zip(self.definition.aggregators, aggregates)]
        self.state = state

    def compute(self, frame: int, id_: int, degree: int, superstep: int, value: bytes, cells: bytes, messages: list[bytes]) -> tuple[Any, ...]:
        """Returns the members of Computed."""
        definition, effects = self.definition, _Effects(frame)
        try:
            vertex = Vertex(self, effects, id_, degree, value, cells)
            received = Messages(map(definition.message.unpack, messages))
            if definition.combiner.function and not definition.message.is_fixed and len(received) > 1:
                received = Messages([definition.message.checked(functools.reduce(definition.combiner.function, received))])
            if definition.compute(vertex, received, Context(self, superstep, effects), **self._of_compute) is not None:
                raise TypeError(RETURNS_NOTHING)
            return vertex._packed_value(), effects.halted, effects.sent, effects.fed
        except Exception as error:
            raise self._error(error, self._place(id_, superstep)) from error
        finally:
            effects.frame = None

    def rows_of(self, frame: int, id_: int, degree: int, value: bytes, cells: bytes) -> list[bytes]:
        """As rows.py does for compiled code."""
        kind, effects = self.definition.row, _Effects(frame)
        assert self.definition.result and isinstance(kind, Record)
        try:
            rows = self.definition.result(Vertex(self, effects, id_, degree, value, cells), **self._of_result)
            is_cell = isinstance(rows, str) or (isinstance(rows, np.ndarray) and isinstance(kind.fields[0], Array))
            if is_cell or isinstance(rows, (tuple, Fields)) or not isinstance(rows, Iterable):
                rows = [] if rows is None else [rows]
            return [kind.pack(_cells_in(row, len(kind.fields))) for row in (rows.items() if isinstance(rows, Mapping) else rows)]
        except Exception as error:
            raise self._error(error, self._place(id_, None)) from error
        finally:
            effects.frame = None

    def encoded(self, pickle: bytes, is_value: bool) -> bytes:
        kind = self.definition.value if is_value else self.definition.message
        try:
            return ENCODING + kind.encoded(kind.unpack(pickle))
        except Exception as error:
            raise self._error(error, "what the interpreter has stored", " (go on with compiled=False)") from error

    def combine(self, reduction: Reduction, first: bytes, second: bytes) -> bytes:
        assert reduction.function
        try:
            return reduction.kind.pack(reduction.function(reduction.kind.unpack(first), reduction.kind.unpack(second)))
        except Exception as error:
            raise self._error(error, f"aggregator {reduction.name!r}" if reduction.name else "combine") from error

    def priority(self, message: bytes) -> float:
        assert self.definition.priority
        try:
            return float(self.definition.priority(self.definition.message.unpack(message)))
        except Exception as error:
            raise self._error(error, "priority") from error

    def master(self, superstep: int, messages_sent: int, aggregates: list[bytes | None], state: bytes) -> tuple[bytes, bool, bool]:
        assert self.definition.master
        try:
            self.begin_superstep(aggregates, state)
            context = MasterContext(self, superstep, messages_sent)
            if self.definition.master(context, **self._of_master) is not None:
                raise TypeError("the function returns nothing: call context.halt() to end the run")
            return self.definition.state.pack(context.state), context._halts, context._wakes_all
        except Exception as error:
            raise self._error(error, f"master, superstep {superstep}") from error

    def fail_in_vertex(self, error: BaseException, id_: int, superstep: int | None) -> NoReturn:
        """For compiled code, as the next."""
        self.overflow = (str(error) or "a number overflows") if isinstance(error, OverflowError) else ""
        hint = "test an optional value with `is None` first" if str(error).endswith("got None") else "compiled=False shows the line"
        raise self._error(error, self._place(id_, superstep), f" ({hint})") from error

    def fail(self, error: BaseException, place: str) -> NoReturn:
        raise self._error(error, place) from error

    def _place(self, id_: int, superstep: int | None) -> str:
        return f"vertex {self.name_of(id_)!r}, {'result' if superstep is None else f'superstep {superstep}'}"

    def _error(self, cause: BaseException, place: str, hint: str = "") -> Error:
        kind = InputError if isinstance(cause, InputError) else Error
        return kind(f"{self.definition.compute.__name__}, {place}: {type(cause).__name__}: {cause}{hint}")

    def depends_on(self) -> tuple[str, Any, list[bytes]]:
        """See Graph._run(), as for the next two."""
        files = [table.source for table in self.vertex_tables if table.rows is None]
        readings: list[Any] = [(list(table.cells), table.id_column.hex()) for table in self.vertex_tables]
        if self.edge_table.cells and self.edge_table.rows is None:
            files.append(self._graph._native.edge_file())
            readings.append(options_with_effect({**self._graph._table_options, "graph": None, "vertices": None}))
        if self.definition.result:
            readings.append(repr(self.definition.row))
        return self.definition.compute.__name__, [self.digest, readings, self.edge_table.fingerprint_of_repeats], files

    def outcome(self) -> tuple[dict[str, Any], Any]:
        has_categories = any(CATEGORY in numbers_in(kind) for kind in (self.definition.row, self.definition.state))
        return {}, {"state": self.state.hex(), "categories": self.categories if has_categories else [], "has_zones": self._has_zones}

    def finish(self, rows: Rows, notes: Any) -> Rows:
        outcome, state = Outcome(rows, notes["categories"], notes.get("has_zones", False)), self.definition.state
        has_master = self.definition.master is not None
        self.final_state = outcome.shown_objects(state, [state.unpack(bytes.fromhex(notes["state"]))])[0] if has_master else None
        return dataclasses.replace(outcome.rows(self.definition.row), may_repeat=self.definition.result is not None)
