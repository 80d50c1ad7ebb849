"""The tables of vertices that users give to a join, a condition or a program. Functions are collective unless marked."""

from __future__ import annotations

import dataclasses
import itertools
import os
import re
import zlib
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from .. import _arrow, _frames, _inputs, _native  # type: ignore[attr-defined]
from .._attributes import array_of, arrays_of
from .._edges import encoded
from .._id_rules import NAME_THE_IDS
from .._runtime import InputError, agree, collective, gather_for, rank, size, warn
from .column import Column, Meaning, has_marks_of_vertices, missing_in
from .depths import Depths
from .numbering import NO_VERTEX, Numbering, is_vertex
from .rows import Rows, distinct_rows
from .types import column_of

CALL = "reading columns"


@dataclasses.dataclass(eq=False)
class FileSource:
    path: bytes
    inputs: _inputs.Inputs  # with its version
    id_column: bytes = b""

    def _all_titles(self, numbering: Numbering) -> list[str]:
        """That of the ids first."""
        if numbering.labels is not None:
            raise InputError("a table in a file needs vertices that are strings or whole numbers from 0")
        with _inputs.scope_of(self.inputs), collective(f"opening {os.fsdecode(self.path)!r}") as runtime:
            return list(_native.titles_in_file(runtime, numbering.native, self.path, self.id_column))

    def titles(self, numbering: Numbering) -> list[str]:
        return self._all_titles(numbering)[1:]

    def columns_for(self, rows: Rows, titles: list[str]) -> tuple[dict[str, Column], np.ndarray]:
        """As Rows.columns_in()."""
        id_column = self._all_titles(rows.numbering)[0]
        columns, is_found = rows.columns_in_file(self.path, self.inputs, encoded(id_column), titles)
        return columns, _require_a_match(rows, is_found, self._unconfirmed(id_column))

    def _unconfirmed(self, id_column: str) -> str:
        return "" if self.id_column or _frames.names_ids(id_column) else id_column

    def vertices_among(self, rows: Rows) -> np.ndarray:
        """Which of these rows it has, once or several times."""
        id_column = self._all_titles(rows.numbering)[0]
        with _inputs.scope_of(self.inputs), collective(f"reading {os.fsdecode(self.path)!r}") as runtime:
            ids = _native.ids_in_file(runtime, rows.native([]), self.path, encoded(id_column))
        return _require_a_match(rows, rows.columns_in(distinct_rows(rows.numbering, ids))[1], self._unconfirmed(id_column))


def _require_a_match(rows: Rows, is_found: np.ndarray, unconfirmed_column: str, may_lack_kinds: bool = True) -> np.ndarray:
    """If nobody has named the column as that of the ids, or the vertices are written with their kind, as in movieId:7."""
    has_wanted, has_found, may_lack_kinds = map(any, zip(*gather_for(CALL, (len(is_found), is_found.any(), may_lack_kinds))))
    if not has_wanted or has_found:
        return is_found
    if unconfirmed_column:
        raise InputError(f"the column {unconfirmed_column!r} has none of these vertices; {NAME_THE_IDS}, or name it in join(on=...)")
    first = rows.vertex.taken(np.arange(min(1, len(is_found)))).values.tolist()
    for name in (name for names in gather_for(CALL, first) for name in names):
        if may_lack_kinds and re.fullmatch(r"[^\W\d][\w ]*:[^:/]+", str(name)):
            raise InputError(f"the table has none of these vertices, which are written as in {name!r}; write its ids so, or use "
                             "join(on={'id': COLUMN})")
    return is_found


@dataclasses.dataclass(eq=False)
class RowsSource:
    rows: Rows

    def titles(self, _: Numbering) -> list[str]:
        return self.rows.titles()

    def columns_for(self, rows: Rows, titles: list[str]) -> tuple[dict[str, Column], np.ndarray]:
        return rows.columns_in(self.rows.selected(titles))


@dataclasses.dataclass(eq=False)
class MemorySource:
    """Each rank has all rows, or its share."""

    vertices: Any
    table: Mapping[Any, Any]
    meanings: Mapping[str, Meaning] = dataclasses.field(default_factory=dict)  # of the columns of a result
    has_column_of_ids: bool = False
    unconfirmed_column: str = ""  # see Listed.column

    def titles(self, _: Numbering) -> list[str]:
        """Without the column of the vertices."""
        if not self.has_column_of_ids:
            return list(dict.fromkeys(title for each in gather_for(CALL, list(map(str, self.table))) for title in each))
        ranks = gather_for(CALL, {str(title): _equals(self.table[title], np.asarray(self.vertices)) for title in self.table})
        titles = list(dict.fromkeys(title for each in ranks for title in each))
        of_ids = sorted((title for title in titles if all(each.get(title, True) for each in ranks)), key=lambda title: title != "id")
        return [title for title in titles if title not in of_ids[:1]]

    def arrays(self, titles: Sequence[str]) -> dict[str, np.ndarray]:
        """Local."""
        by_text = {str(title): self.table[title] for title in self.table}
        if len(self.vertices) == 0:
            return {title: np.empty(0, object) for title in titles}
        wide = {title: by_text[title] for title in titles if getattr(by_text.get(title), "ndim", 1) == 2}
        return {**arrays_of(by_text, [title for title in titles if title not in wide], len(self.vertices)), **wide}

    def rows_in(self, numbering: Numbering, titles: list[str]) -> Rows:
        """Without the rows whose vertex has no id there."""
        arrays = agree(CALL, lambda: self.arrays(titles))
        ids = numbering.ids_of(self.vertices)
        vertex = Column.of_ids(ids, labels=numbering.labels, dtype=numbering.native.dtype)
        rows = Rows(numbering, vertex, {title: column_of(arrays[title], self.meanings.get(title)) for title in titles})
        known = np.flatnonzero(is_vertex(ids))
        rows = rows.taken(known[np.argsort(ids[known].view(np.uint64), kind="stable")])
        if size() > 1 and len(set(gather_for(CALL, checksum_of(rows)))) == 1:
            rows = rows.taken(rows.ids.view(np.uint64) % np.uint64(size()) == rank())
        return rows

    def marks(self, title: str, values: np.ndarray) -> np.ndarray | None:
        """Where a column of a result has no value. Local."""
        return missing_in(values, self.meanings[title]) if title in self.meanings else None

    def vertices_among(self, rows: Rows) -> np.ndarray:
        """Which of these rows it has, once or several times."""
        is_found = rows.columns_in(distinct_rows(rows.numbering, rows.numbering.ids_of(self.vertices)))[1]
        return _require_a_match(rows, is_found, self.unconfirmed_column, self._lacks_kinds())

    def _lacks_kinds(self) -> bool:
        """Local."""
        return any(":" not in str(vertex) for vertex in itertools.islice(self.vertices, 1))

    def columns_for(self, rows: Rows, titles: list[str]) -> tuple[dict[str, Column], np.ndarray]:
        columns, is_found = rows.columns_in(self.rows_in(rows.numbering, titles))
        return columns, _require_a_match(rows, is_found, self.unconfirmed_column if any(gather_for(CALL, len(self.vertices))) else "",
                                         self._lacks_kinds())


Source = Any  # one of the three


def _equals(column: Any, vertices: np.ndarray) -> bool:
    first = np.asarray(column[:1] if not hasattr(column, "iloc") else column.iloc[:1])
    try:
        return bool(first.tolist() == vertices[:1].tolist() and np.asarray(column).tolist() == vertices.tolist())
    except (TypeError, ValueError):  # a comparison with pandas.NA or an array is neither true nor false, and no vertex is one
        return False


def checksum_of(rows: Rows) -> int:
    """Local."""
    checksum = zlib.crc32(rows.ids)
    for part in (part for column in rows.columns.values() for part in column.parts):
        cells = b"\0".join(filter(None, part.texts(True))) if part.type.kind == "text" else part
        checksum = zlib.crc32(cells, zlib.crc32(part.nulls(), checksum))
    return checksum


def rows_without_vertices(numbering: Numbering, columns: dict[str, Column]) -> Rows:
    """Of a table that each rank has whole, or of which each has a share."""
    count = next((len(column.parts[0] if column.parts else column.values) for column in columns.values()), 0)
    rows = Rows(numbering, Column.of_ids(np.arange(count)), columns, id_name="")
    counts, checksums = zip(*gather_for(CALL, (count, size() > 1 and checksum_of(rows))))
    if len(set(checksums)) > 1:
        return dataclasses.replace(rows, vertex=Column.of_ids(np.arange(count) + sum(counts[:rank()])))
    return rows if size() == 1 else rows.taken(np.arange(count * rank() // size(), count * (rank() + 1) // size()))


def _in_memory(values: Any, titles: Sequence[str], what: str) -> MemorySource:
    if _frames.is_data_frame(values):
        has_ids_in_no_column = set(values.columns) <= set(titles) and "id" not in titles
        has_names_as_index = "id" not in values.columns and any(gather_for(CALL, len(values) > 0 and isinstance(values.index[0], str)))
        if values.index.name is None and (has_ids_in_no_column or (has_names_as_index and not titles and what != "vertices")):
            return MemorySource(values.index, dict(values.items()))
        listed = _arrow.vertices_in(values, is_joined=what != "vertices")
        return MemorySource(listed.ids, _frames.with_named_index(values)[0], has_column_of_ids=True, unconfirmed_column=listed.column)
    if hasattr(values, "items"):  # a dictionary, a Series, or the nodes of NetworkX
        vertices, items = list(values.keys()), list(values.values()) if isinstance(values, Mapping) else array_of(values).tolist()
        if all(gather_for(CALL, all(isinstance(item, Mapping) for item in items))):
            keys = dict.fromkeys(key for item in items for key in item) if items else titles
            return MemorySource(vertices, {key: [item.get(key) for item in items] for key in keys})
        name = getattr(values, "name", None)
        if len(set(titles)) == 1 or name is not None:
            title = titles[0] if len(set(titles)) == 1 else name
            return MemorySource(vertices, {title: items if isinstance(values, Mapping) else values})
    elif hasattr(values, "__arrow_c_stream__"):
        table = _arrow.with_names_as_texts(_arrow.table_of(values))
        listed = _arrow.vertices_in(table)
        return MemorySource(listed.ids, dict(zip(table.column_names, table.columns)), has_column_of_ids=True, unconfirmed_column=listed.column)
    wanted = f"the columns {', '.join(titles)}" if titles else "named columns"
    raise InputError(f"{what} is a table with the vertices and {wanted}, not a {type(values).__name__}")


def source_of(values: Any, titles: Sequence[str], numbering: Numbering, what: str = "values") -> Source:
    """`titles` are wanted, and a single one is the name of a column that has none. `numbering`: of the vertices that it is for."""
    if isinstance(values, (str, os.PathLike)):
        path, id_column = numbering.native.vertex_file
        is_own = os.path.realpath(os.fsencode(values)) == os.path.realpath(path or b".")
        return FileSource(os.fsencode(values), _inputs.recorded(os.fsencode(values)), id_column if is_own else b"")
    if hasattr(values, "_source"):
        return values._source(numbering.labels)
    return _in_memory(values, titles, what)


def sources_of(values: Any, titles: Sequence[str], numbering: Numbering) -> list[Source]:
    """`values` is None, a table, or a list of tables."""
    if not isinstance(values, (list, tuple)):
        return [] if values is None else [source_of(values, titles, numbering)]
    return [source_of(each, titles if len(values) == 1 or _frames.is_data_frame(each) else (), numbering) for each in values]


def _warn_of_minus_one(groups: Rows) -> None:
    """A copy of a column of vertices has it for a missing one, but it may be a label too."""
    [column] = groups.columns.values()
    if column.kind not in ("integer", "real") or getattr(groups.vertex.names, "are_signed", False):
        return
    if min(gather_for(CALL, column.words[column.words < 0].min(initial=0))) == NO_VERTEX:
        warn("-1 in by is a group like any other; if it stands for no vertex, give None instead, or the Result that has the column")


def keys_of(by: Any, rows: Rows) -> list[Any] | None:
    """The names of columns and the tables that a list has; nothing if `by` is a single key, or has a group for each row."""
    if not isinstance(by, (list, tuple)):
        return None
    names = [key for key in by if isinstance(key, str)]
    has_keys = len(by) > 0 and all(isinstance(key, str) or hasattr(key, "_source") for key in by)
    are_columns = has_keys and all(map(rows.has, names)) and len(set(names)) == len(names)
    ranks = gather_for(CALL, (are_columns, has_keys and len(by) != len(rows.ids)))
    return list(by) if all(each[0] for each in ranks) or (any(each[1] for each in ranks) and all(gather_for(CALL, any(map(rows.has, names))))) else None


def groups_of(by: Any, rows: Rows) -> Rows:
    """A table whose only column has the groups of `rows`. `by` is the name of one of their columns, an array or a table."""
    if isinstance(by, str):
        return rows.selected([by]).as_groups()
    if isinstance(by, (np.ndarray, list, tuple)):
        def as_array() -> np.ndarray:
            if len(by) != len(rows.ids):
                raise InputError(f"by has {len(by)} groups for the {len(rows.ids)} rows of this rank")
            return by if has_marks_of_vertices(by) or isinstance(by, Depths) else array_of(by)

        groups = rows.with_columns({"group": column_of(agree(CALL, as_array))}).as_groups()
        _warn_of_minus_one(groups)
        return groups
    source = source_of(by, [str(getattr(by, "name", None) or "group")], rows.numbering, "by")
    titles = source.titles(rows.numbering)
    if len(titles) != 1 and not hasattr(by, "_source"):
        raise InputError(f"by has the columns {', '.join(map(repr, titles))}; one is wanted")
    if isinstance(source, RowsSource):  # groups that are vertices keep the numbering of their own graph
        return source.rows.as_groups()
    groups = rows.with_columns(source.columns_for(rows, titles[:1])[0]).as_groups()
    if isinstance(source, MemorySource) and not hasattr(by, "_source"):
        _warn_of_minus_one(groups)
    return groups
