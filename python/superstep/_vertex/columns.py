"""Finds the tables from which a vertex program's columns come. The engine reads files itself. Functions are collective."""

from __future__ import annotations

import dataclasses
import functools
import zlib
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from .._attributes import zone_of
from .._digests import hash_rows
from .._edges import encoded, local_edges
from .._rows.numbering import is_vertex, name_of
from .._rows.sources import FileSource, MemorySource, RowsSource, Source, sources_of
from .._runtime import InputError, agree, gather_for, rank, size
from .._subgraphs import only_source, own_source, sources_by_title
from .cells import FIELD_KINDS, MISSING_CELL, cells_of, missing_in
from .definition import Column
from .kinds import CATEGORY, MISSING, REAL, TEXT, TIME, VERTEX, Array

if TYPE_CHECKING:
    from ..graph import Graph

CALL = "reading columns"
UNKNOWN_VERTEX = MISSING - 1  # the engine refuses it, or takes it as missing with a warning


@dataclasses.dataclass
class Given:
    """The values of one cell of each row."""

    column: Column
    values: np.ndarray
    marks: np.ndarray | None = None  # further missing values
    has_zone: bool = False  # of times, if the array does not tell

    def names_a_zone(self) -> bool:
        first = next((cell for cell in self.values if cell is not None), None) if self.values.dtype == object else None
        return self.column.kind is TIME and bool(self.has_zone or zone_of(self.values) or getattr(first, "tzinfo", None))


class Rows:
    """See GivenRows in libpregel/src/io/values/typed_columns.hpp. Local."""

    def __init__(self, ids: np.ndarray, names: list[bytes], given: Sequence[Given], has_graph_ids: bool = False) -> None:
        """`ids` are positions in `names` if there are any. With `has_graph_ids`, `names` are by row, and for the hash alone."""
        texts: dict[str, int] = {}
        self.cells = np.column_stack([cells_of(each.values, each.column, texts, each.marks) for each in given])
        self.ids, self.names, self.texts = ids, [] if has_graph_ids else names, list(map(encoded, texts))
        self.weights = np.ones(len(ids) if ids.ndim == 2 else 0)
        self.shares, self.has_graph_ids = 1, has_graph_ids
        self.has_zones = any(each.names_a_zone() for each in given)
        vertices = ids.view(np.int64) if not names else _checksums(names) if has_graph_ids else _checksums(names)[ids]
        keys = np.column_stack([self.cells, vertices])
        for cells, each in zip(keys.T, given):
            if each.column.kind in (TEXT, CATEGORY):
                cells[cells != MISSING_CELL] = _checksums(self.texts)[cells[cells != MISSING_CELL]]
        self.hashes = hash_rows(keys)

    def release(self) -> None:
        """The engine has its copy."""
        del self.ids, self.cells, self.names, self.weights, self.hashes

    def fingerprint_of_repeats(self) -> int:
        """Of edges: it also covers their weights, and the order of this rank's rows with equal ends and weights."""
        order = np.lexsort((self.weights, *self.ids.T))
        keys = np.column_stack([self.ids, self.weights.view(np.uint64)])[order]
        positions = np.arange(len(order))
        firsts = np.maximum.accumulate(np.where(np.r_[True, (keys[1:] != keys[:-1]).any(axis=1)][:len(order)], positions, 0))
        parts = [self.hashes[order], keys[:, 2], positions - firsts]
        return int(hash_rows(np.column_stack([part.astype(np.uint64) for part in parts])).sum(dtype=np.uint64))

    def fingerprint(self) -> int:
        """Its sum over shares does not depend on how the rows are dealt."""
        return int(self.hashes.sum(dtype=np.uint64))


def _checksums(words: list[bytes]) -> np.ndarray:
    return np.array([zlib.crc32(word) for word in words], np.int64)


@dataclasses.dataclass
class Table:
    """Read by native/vertex/bindings.cpp."""

    cells: Mapping[int, Column]  # by their place in the row of a vertex or an edge
    source: bytes = b""  # a file, or what messages call the rows
    id_column: bytes = b""
    may_list_others: bool = True
    rows: Rows | None = None
    has_zones: bool = False  # times in these rows name one
    fingerprint: int = 0
    fingerprint_of_repeats: int = 0  # of edges, for a stored result: which of several between two vertices has which cells

    @property
    def wanted(self) -> list[tuple[int, bytes, int, bool]]:
        return [(place, encoded(cell.title), FIELD_KINDS.index(cell.kind), cell.is_optional) for place, cell in self.cells.items()]


def _shared(table: Table, rows: Rows, shares: int | None) -> Table:
    """Without a number of `shares`, the rows are the whole table if all ranks have the same."""
    fingerprints, orders, zones = zip(*gather_for(CALL, (rows.fingerprint(), zlib.crc32(rows.hashes.tobytes()), rows.has_zones)))
    are_equal = len(set(fingerprints)) == 1
    if shares == 1 and not are_equal:
        raise InputError("the ranks have the same edges with other columns; whole=False adds them up")
    rows.shares = shares or (1 if are_equal else size())
    if rows.shares == 1 and len(set(orders)) > 1:
        rows = gather_for(CALL, rows if rank() == 0 else None)[0] or rows  # ranks take slices of one order
    return dataclasses.replace(table, rows=rows, has_zones=any(zones), fingerprint=sum(fingerprints[:rows.shares]))


def _elements_of(column: Column, values: np.ndarray) -> list[np.ndarray]:
    """A column for each cell. Local."""
    width = len(column.cells)
    if not isinstance(column.kind, Array):
        if values.ndim != 1:
            raise InputError(f"the column {column.title!r} has {values.shape[1]} values in a row; declare it as (float, {values.shape[1]})")
        return [values]
    if values.ndim == 1 and all(np.ndim(cell) == 1 and len(cell) == width for cell in values):
        values = np.array([list(cell) for cell in values]).reshape(-1, width)
    if values.shape[1:] != (width,):
        raise InputError(f"the column {column.title!r} does not have {width} values in each row")
    return list(values.T)


def _as_ids(graph: Graph, given: Given) -> Given:
    """For a cell of the type VertexId."""
    is_missing = missing_in(given.values) if given.marks is None else missing_in(given.values) | given.marks
    ids = graph._own_rows().numbering.ids_of(given.values)
    return Given(given.column, np.where(is_vertex(ids), ids, UNKNOWN_VERTEX), is_missing)


def _settled(graph: Graph, given: Given, ids: np.ndarray | None = None) -> Given:
    """An unreachable vertex is infinitely far where None is not allowed. `ids` are those of the values, if they are known."""
    column, marks = given.column, given.marks
    if column.kind is VERTEX:
        return _as_ids(graph, given) if ids is None else Given(column, ids.view(np.int64), ~is_vertex(ids))
    if marks is None or column.is_optional:
        return given
    if column.kind is not REAL:
        return given
    return Given(column, np.where(marks, np.inf, given.values) if given.values.dtype.kind == "i" else given.values)


def edge_table(graph: Graph, columns: Sequence[Column], has_checkpoints: bool = False, arrays: Mapping[str, np.ndarray] | None = None) -> Table:
    """`arrays` stand in for the columns that the graph has kept."""
    edges, cells = graph._edges, dict(enumerate(columns))
    if not columns or graph._native.edge_file():
        return Table(cells)
    titles = [column.title for column in columns]
    if not all(gather_for(CALL, edges is not None and set(titles) <= edges.columns.keys())) or edges is None:
        raise InputError(f"the program reads columns of the edges that the graph has not kept; make it with edge_columns={titles}")
    given = [_settled(graph, Given(column, (arrays or edges.columns)[column.title])) for column in columns]

    def own_rows() -> Rows:
        rows = Rows(np.column_stack([edges.source.astype(np.uint64), edges.target.astype(np.uint64)]), list(edges.names or []), given)
        if edges.weight is not None:
            rows.weights = np.ascontiguousarray(edges.weight)
        return rows

    table = _shared(Table(cells, b"the table of edges"), agree(CALL, own_rows), 1 if edges.whole else graph._first_ranks)
    if table.rows is not None and has_checkpoints:
        table.fingerprint_of_repeats = sum(gather_for(CALL, table.rows.fingerprint_of_repeats())[:table.rows.shares])
    return table


def _rows_in_memory(graph: Graph, source: MemorySource, columns: Sequence[Column]) -> Rows:
    arrays = agree(CALL, lambda: source.arrays([column.title for column in columns]))
    given = []
    for column in columns:
        elements = agree(CALL, functools.partial(_elements_of, column, arrays[column.title]))
        marks = source.marks(column.title, elements[0]) if len(elements) == 1 else None
        given += [_settled(graph, Given(cell, values, marks)) for cell, values in zip(column.cells, elements)]
    has_names = graph._own_rows().numbering.native.has_names

    def own_rows() -> Rows:
        if not has_names and graph._labels is None:
            return Rows(local_edges([], [], None, _as_numbers(source.vertices)).vertices.astype(np.uint64), [], given)
        if has_names:
            return Rows(np.arange(len(source.vertices), dtype=np.uint64), list(map(name_of, source.vertices)), given)
        return Rows(np.array([int(graph._word_of("values:", vertex)) for vertex in source.vertices], np.uint64), [], given)

    return agree(CALL, own_rows)


def _rows_of_result(graph: Graph, source: RowsSource, columns: Sequence[Column], hashes_names: bool) -> Rows:
    """They are joined to the graph's vertices first."""
    own = graph._own_rows()
    found, is_found = source.columns_for(own, list(dict.fromkeys(column.title for column in columns)))
    given_count, found_count = map(sum, zip(*gather_for(CALL, (len(source.rows.ids), int(is_found.sum())))))
    if given_count > found_count and not graph._is_subgraph:
        raise InputError(f"values: '{source.rows.first_vertex_outside(own)[0]}' is not a vertex of the graph")
    given = []
    for column in columns:
        taken = found[column.title].taken(is_found)
        has_ids = taken.kind == "vertex" and column.cells[0].kind is VERTEX
        arrays = agree(CALL, functools.partial(_elements_of, column, taken.words if has_ids else np.asarray(taken.values)))
        marks = taken.is_missing() if len(column.cells) == 1 and not taken.is_wide else None
        given += [_settled(graph, Given(cell, values, marks, "tz=" in str(taken.meaning.type)), values if has_ids else None) for cell, values in zip(column.cells, arrays)]
    own = own.taken(is_found)
    names = [encoded(str(vertex)) for vertex in own.vertices().tolist()] if hashes_names and own.vertex.names else []
    return agree(CALL, lambda: Rows(own.ids, names, given, has_graph_ids=True))


def _sources_of_columns(graph: Graph, columns: Sequence[Column], given: list[Source]) -> list[list[tuple[Column, Source]]]:
    """For each column, itself or its cells, each with its source."""
    own = own_source(graph)
    if not given and not own:
        raise InputError(f"the program reads the column {columns[0].title!r} of the vertices; give their table to the call as values=")
    has_arrays = any(isinstance(column.kind, Array) for column in columns)
    if len(given) + bool(own) == 1 and not has_arrays:  # its reader says what is missing
        return [[(column, source)] for source in given or [own] for column in columns]
    found = sources_by_title(graph, given, own)
    chosen = []
    for column in columns:
        parts = [column] if column.title in found else column.cells
        if parts != [column] and f"{column.title}_{len(parts) + 1}" in found:
            raise InputError(f"the column {column.title!r} has more than {len(parts)} values in a row")
        # The reader of a table also knows its ids, and a column by its number or in other capitals.
        readers = [source for source in [*given, own] if isinstance(source, (FileSource, MemorySource))]
        by_capitals = [sources[0] for title, sources in found.items() if title.lower() == column.title.lower() and sources[0] in readers]
        if parts == [column] and column.title not in found and readers and (by_capitals or len(given) <= 1):
            chosen.append([(column, (by_capitals or readers)[0])])
        else:
            chosen.append([(part, only_source(part.title, found)) for part in parts])
    return chosen


def vertex_tables(graph: Graph, columns: Sequence[Column], values: Any, hashes_names: bool) -> list[Table]:
    """`hashes_names`: fingerprints are those that release 0.5.0 has put into checkpoints."""
    if values is not None and not columns:
        raise InputError("values= has the columns that a program declares in vertex_columns=, and this one declares none")
    if not columns:
        return []
    given = sources_of(values, [column.title for column in columns], graph._own_rows().numbering)
    by_source: dict[int, tuple[Source, list[Column], dict[int, Column]]] = {}
    place = 0
    for column, source in (part for parts in _sources_of_columns(graph, columns, given) for part in parts):
        _, own, cells = by_source.setdefault(id(source), (source, [], {}))
        own.append(column)
        cells.update(enumerate(column.cells, place))
        place += len(column.cells)
    tables = []
    for source, own, cells in by_source.values():
        is_given = any(source is each for each in given)
        table = Table(cells, b"values" if is_given else b"vertices", may_list_others=graph._is_subgraph or not is_given)
        if isinstance(source, FileSource):
            graph._require_no_labels("values")
            tables.append(dataclasses.replace(table, source=source.path, id_column=source.id_column))
        elif isinstance(source, RowsSource):
            table.may_list_others = True  # it does not, as was checked
            tables.append(_shared(table, _rows_of_result(graph, source, own, hashes_names), size()))
        else:
            tables.append(_shared(table, _rows_in_memory(graph, source, own), None))
    return tables


def _as_numbers(vertices: Any) -> Any:
    first = next(iter(vertices), None)
    if isinstance(first, str):
        raise InputError(f"values: {first!r} is not a vertex of the graph, whose vertices are numbers")
    return vertices
