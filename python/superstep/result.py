"""What an algorithm returns: columns as NumPy arrays, and the report of the run."""

from __future__ import annotations

import copy
import dataclasses
import functools
import itertools
import json
import math
import numbers
import operator
import os
import re
from typing import Any, Callable, Generic, Hashable, Iterable, Literal, Mapping, TypeVar

import numpy as np

from . import _arrow, _display, _native  # type: ignore[attr-defined]
from ._attributes import array_of, names_in, with_none_for_na
from ._edges import encoded
from ._rows.column import Column, Meaning, missing_in, without_marks_of_vertices
from ._rows.depths import Depths
from ._rows.joins import joined_on, keyword_title
from ._rows.rows import ENDS, Rows, free_name
from ._rows.sources import MemorySource, RowsSource, Source, groups_of, keys_of, rows_without_vertices, source_of
from ._rows.types import as_declared, column_of
from ._runtime import InputError, agree, gather_for, size

UNREACHABLE = 2**63 - 1  # in a column of integers
T = TypeVar("T")


def holds_graph(path: str | os.PathLike[str]) -> bool:
    """Whether a file of this name has the edges too."""
    return re.search(r"\.(graphml|gexf)(\.gz|\.zst)?$", os.fsdecode(path), re.IGNORECASE) is not None


class _FromRows(Generic[T]):
    """An attribute that is made at the first look, as names take time and memory."""

    def __init__(self, make: Callable[[Any], T]) -> None:
        self._make = make

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __get__(self, result: Any, owner: Any = None) -> T:
        if result is None:
            return self  # type: ignore[return-value]
        result._require_all_rows()
        if self._name not in vars(result):
            vars(result)[self._name] = self._make(result._rows)
        return vars(result)[self._name]  # type: ignore[no-any-return]

    def __set__(self, result: Any, value: T) -> None:
        vars(result)[self._name] = value


@dataclasses.dataclass
class _ArrowStream:
    columns: dict[str, Any]
    rows: int

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        return _native.arrow_stream_of([(encoded(str(name)), *cells) for name, cells in self.columns.items()], self.rows)


class UnfinishedWarning(UserWarning):
    """A limit on supersteps has ended a run that had work left."""


class Result:
    """This rank's rows of a result, in ascending order of the vertices (names: bytewise); in one process all rows.

    `result["rank"]` is a column, a NumPy array with an element a row. Where a column holds vertices, "no vertex" is -1,
    or None among names and negative ids. An unreachable vertex has the distance `inf` and the depth 2**63 - 1, which
    arithmetic takes as `inf`. Integers become floats with NaN where a join has left some of them missing.

    join(), where(), top_per_group(), totals() and write() leave the rows distributed, and give the same rows and bits on
    any number of ranks. Once a rank has died, a result that had rows on it raises Error.

    Attributes
    ----------
    vertices : array of shape (rows,)
        Ids (int64; uint64 if one needs all 64 bits), or objects for names. Where rows are edges, their sources;
        for totals by a list of columns, tuples of the keys.
    columns : dict from name to array of shape (rows,)
        A vertex program's may have the shape (rows, width).
    attributes : dict from name to array of shape (rows,)
        The columns that Graph.read(vertex_columns=...) carries.
    path : list or None
        With `target=`: the vertices of a shortest path, on all ranks; empty if there is none.
    state : any
        What the master of a vertex program has left in `context.state`, on all ranks.
    """

    vertices: _FromRows[np.ndarray] = _FromRows(lambda rows: rows.vertices())
    columns: _FromRows[dict[str, np.ndarray]] = _FromRows(lambda rows: {name: column.values for name, column in rows.columns.items()})
    attributes: _FromRows[dict[str, np.ndarray]] = _FromRows(lambda rows: rows.carried.arrays() if rows.carried else {})
    state: Any = None
    _rows: Rows | None = None  # None once it is gathered or pickled
    _main_name = ""  # of the main column, where further ones follow it
    _with_gaps: tuple[str, ...] = ()  # the columns in which NaN is a missing value
    _without_marks: tuple[str, ...] = ()  # those in which inf and 2**63 - 1 are values
    _declared_types: Mapping[str, Any] = {}
    _id_name = "id"  # as in Rows
    _group_keys: tuple[str, ...] = ()  # of totals: the columns that gave the groups
    _contractions = 0  # see VertexNaming in libpregel
    _may_repeat = False  # a join may have made several rows of one
    _is_undirected = False  # of edges
    _file_layout: tuple[list[str], bool, int] | None = None  # an algorithm's order of columns, has_vectors and main_columns
    _has_no_main_column = False  # but one for each source
    _attribute_types: tuple[str, ...] = ()  # as Arrow calls them; none in a pickle of release 0.3.0

    def __init__(self, ids: np.ndarray, vertices: np.ndarray, columns: dict[str, np.ndarray], metrics: str, *,
                 of_edges: bool = False, of_vertices: tuple[str, ...] = (), complete: bool = False) -> None:
        self.vertices = vertices
        self.columns = columns
        self.attributes = {}
        self._id_type, self._has_names = "", False
        self._graph_name = ""
        self._column_ids: dict[str, np.ndarray] = {}  # of the columns that hold vertices
        self._part: Result | None = None  # this rank's, of a result that was gathered
        self.path: list[Hashable] | None = None
        self._ids, self._metrics, self._of_edges, self._of_vertices = ids, metrics, of_edges, of_vertices
        self._complete = complete or size() == 1

    @staticmethod
    def _of(rows: Rows, metrics: str, of_edges: bool = False) -> Result:
        result = Result(rows.ids, rows.ids, {}, metrics, of_edges=of_edges)
        result._set_rows(rows)
        return result

    def _set_rows(self, rows: Rows) -> None:
        for name in ("vertices", "columns", "attributes"):
            vars(self).pop(name, None)
        self._rows, self._ids = dataclasses.replace(rows, of_edges=self._of_edges), rows.ids
        self._id_type, self._has_names = rows.numbering.native.id_type, rows.numbering.native.has_names
        self._id_name, self._may_repeat, self._group_keys = rows.id_name, rows.may_repeat, rows.keys
        self._column_ids = {name: column.words for name, column in rows.columns.items() if column.kind == "vertex" and not column.is_wide}
        self._of_vertices = tuple(self._column_ids)
        self._set_meanings({name: column.meaning for name, column in rows.columns.items()})
        self._attribute_types = tuple(rows.carried.types().values()) if rows.carried else ()

    def _set_meanings(self, meanings: Mapping[str, Meaning]) -> None:
        self._declared_types = {name: meaning.type for name, meaning in meanings.items()}
        self._with_gaps = tuple(name for name, meaning in meanings.items() if meaning.has_gaps)
        self._without_marks = tuple(name for name, meaning in meanings.items() if not meaning.has_marks)

    def _meaning(self, name: str) -> Meaning:
        """Of the array that the result has under this name now. Local."""
        is_own = name in self._declared_types and (self._rows is None or self[name] is self._rows.columns[name].values)
        if not is_own and (self._rows is not None or self._declared_types):
            return Meaning(has_marks=isinstance(self[name], Depths))
        return Meaning(self._declared_types.get(name), name not in self._without_marks, name in self._with_gaps)

    def _column(self, name: str) -> Any:
        """None if the user has changed it, or the result has no rows any more. Local."""
        column = self._rows and self._rows.columns.get(name)
        is_replaced = column and "columns" in vars(self) and self.columns[name] is not column.values
        return None if not column or is_replaced or column.is_changed() else column

    def _change_columns(self, change: Callable[[dict[str, Column]], dict[str, Column]]) -> None:
        assert self._rows is not None
        self._set_rows(dataclasses.replace(self._rows, columns=change(self._rows.columns)))

    def _with_rows(self, rows: Rows) -> Result:
        """The result of an operation on this one."""
        result = Result._of(rows.settled(), self._metrics, self._of_edges)
        result.path, result.state, result._contractions, result._is_undirected = self.path, self.state, self._contractions, self._is_undirected
        result._main_name = self._main_column() if self._of_edges else ""
        result._graph_name = self._graph_name if self._part is None else ""
        return result

    def _require_all_rows(self) -> None:
        if self._rows is not None and not self._complete:
            self._rows.numbering.require_all_ranks()

    def _titles(self) -> list[str]:
        return list(self.columns if self._rows is None or "columns" in vars(self) else self._rows.columns)

    def _is_unpickled(self) -> bool:
        return self._rows is None and (self._part is None or self._part._rows is None)

    def _table(self) -> Rows:
        """With what the user has done to `columns`. Collective."""
        if self._rows is None:
            if self._part is None or self._is_unpickled():
                raise InputError("this result was unpickled, and has lost its graph; give it to join() of another result, or use to_arrow()")
            source, numbering = self._in_memory(), self._part._table().numbering
            if self._id_name:
                dealt = source.rows_in(numbering, list(source.table))
                dealt.vertex = dealt.with_names(dealt.vertex)
            else:
                dealt = rows_without_vertices(numbering, {name: column_of(source.table[name], self._meaning(name)) for name in self.columns})
            return dataclasses.replace(dealt, id_name=self._id_name, of_edges=self._of_edges, may_repeat=self._may_repeat, keys=self._group_keys)
        rows = self._rows
        rows.numbering.require_all_ranks()
        own = {name: self._column(name) is None for name in self._titles()}
        ranks = gather_for("an operation on a result", own)
        if any(list(each) != list(own) for each in ranks):
            raise InputError("the ranks have different columns in this result")
        changed = [name for name in own if any(each[name] for each in ranks)]
        arrays = agree("an operation on a result", lambda: {name: self._checked_array(name) for name in changed}) if changed else {}
        return dataclasses.replace(rows, columns={str(name): column_of(arrays[name], self._meaning(name)._replace(type=None)) if name in arrays
                                                  else rows.columns[name] for name in own})

    def _checked_array(self, name: str) -> np.ndarray:
        given = self[name]
        array = array_of(given) if hasattr(given, "isna") and given.ndim == 1 else with_none_for_na(np.asanyarray(given) if isinstance(given, Depths) else np.asarray(given))
        if array.shape[:1] != (len(self),):
            raise InputError(f"the column {name!r} has the shape {array.shape}, for {len(self)} rows")
        return array

    def _in_memory(self) -> MemorySource:
        table = {name: without_marks_of_vertices(column) if name in self._of_vertices and self._is_missing(name).any() else column
                 for name, column in self.columns.items()}
        return MemorySource(self.vertices, {**table, **self._carried(table)}, {name: self._meaning(name) for name in table})

    def _require_vertices(self) -> None:
        if self._of_edges or not self._id_name:
            raise InputError(f"the rows of this result are {'edges' if self._of_edges else 'groups of a list of keys'}, where a table with a row "
                             "for each vertex is wanted; totals(NAME) has the values of a column as vertices, and join(on=...) matches any rows")

    def _source(self, labels: np.ndarray | None) -> Source:
        """Of columns for vertices with these labels. Collective."""
        self._require_vertices()
        return RowsSource(self._table()) if self._rows is not None and self._rows.numbering.labels is labels else self._in_memory()

    def __getstate__(self) -> dict[str, Any]:
        whole = copy.copy(self)
        whole._set_meanings({name: self._meaning(name) for name in self.columns})
        state = {**vars(whole), "vertices": self.vertices, "columns": self.columns, "attributes": self.attributes}
        state.pop("_rows", None)
        if self._part is not None and self._part._rows is not None and self._part._rows.numbering.has_lost_ranks():
            state["_part"] = None
        return state

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._mark_depths()

    def _mark_depths(self) -> None:
        """Pickles have plain arrays."""
        for name, column in self.columns.items():
            if getattr(column, "dtype", None) == np.int64 and name not in (*self._of_vertices, *self._without_marks):
                self.columns[name] = column.view(Depths)

    def __copy__(self) -> Result:
        made = object.__new__(type(self))
        vars(made).update(vars(self))
        return made

    @functools.cached_property
    def report(self) -> dict[str, Any]:
        """What the run did, as `pregel --metrics` writes it: supersteps, run_seconds, aggregates, recoveries, ... Local."""
        return json.loads(self._metrics)

    @property
    def values(self) -> np.ndarray:
        """The main column: the first one, or the last one where rows are edges. Local."""
        return self[self._default_column()]

    def _default_column(self) -> str:
        if self._has_no_main_column:
            raise InputError(f"each source has a column; name one, such as {self._main_column()!r}, or use to_pandas()")
        return self._main_column()

    def _main_column(self) -> str:
        if not self._titles():
            raise InputError("this result has no columns")
        values = [title for title in self._titles() if self._id_name or title not in self._group_keys] or self._titles()
        return self._main_name if self._main_name in values else values[-1 if self._of_edges else 0]

    def __getitem__(self, column: str) -> np.ndarray:
        if column not in self._titles():
            if self._id_name and isinstance(column, str) and column in (ENDS if self._of_edges else ["id"]):
                return self.vertices if ENDS[column] == "source" else self[self._titles()[0]]
            raise KeyError(f"there is no column {column!r}, but {', '.join(self._titles())}; to_dict() is by vertex")
        self._require_all_rows()
        return self.columns[column] if self._rows is None or "columns" in vars(self) else self._rows.columns[column].values

    def __array__(self, dtype: Any = None, copy: bool | None = None) -> np.ndarray:
        return np.array(self.values, dtype) if copy else np.asarray(self.values, dtype)

    def __len__(self) -> int:
        self._require_all_rows()
        return len(self._ids)

    def __repr__(self) -> str:
        where = "" if self._complete else " on this rank"
        return f"<Result of {self.report['algorithm']}: {len(self._ids)} rows{where}, columns {', '.join(self._titles())}{self._question()}>"

    def _question(self) -> str:
        return f" ({self.report['question']})" if "question" in self.report else ""

    def _repr_html_(self) -> str:
        """The largest values of this rank, or its largest groups. Local."""
        shown = 8
        caption = f"{self.report['algorithm']}: {len(self):,} rows{'' if self._complete else ' on this rank'}"
        caption += self._question()
        aggregates = list(self.report.get("aggregates", {}).items())
        caption += "".join(f", {name} {value:.6g}" for name, value in aggregates[:5] if value is not None)
        values = self[self._main_column()] if self.columns else self._ids
        if self.columns and self._main_column() in ("component", "community"):
            ids = self._column_ids.get(self._main_column()) if self._part is None else None
            _, first, sizes = np.unique(values.astype(str) if ids is None else ids, return_index=True, return_counts=True)
            largest = np.argsort(-sizes, kind="stable")[:shown]
            return _display.table(f"{caption}; the largest of {len(sizes):,} groups", [self._main_column(), "vertices"],
                                  zip(values[first[largest]].tolist(), sizes[largest].tolist()))
        rows = np.arange(min(len(self), shown))
        if self.columns and values.ndim == 1 and values.dtype.kind in "iuf" and self._main_column() not in self._of_vertices:
            known = values < (np.inf if values.dtype.kind == "f" else UNREACHABLE)
            rows = np.argsort(np.where(known, -values.astype(np.float64), np.inf), kind="stable")[:shown]
            caption += f"; by {self._main_column()}"
        columns = dict(list({**self.columns, **self._carried(self.columns)}.items())[:shown])
        cells = [[f"{len(cell)} numbers" if column.ndim == 2 else math.inf if isinstance(cell, int) and cell == UNREACHABLE else cell
                  for cell in column[rows].tolist()] for column in columns.values()]
        return _display.table(caption, ["vertex", *columns], zip(self.vertices[rows].tolist(), *cells))

    def _keys(self, rows: Any = slice(None)) -> list[Hashable]:
        if self._rows is not None and self._id_name and isinstance(rows, np.ndarray) and "vertices" not in vars(self):
            keys = self._rows.vertex.taken(rows).values.tolist()
        else:
            keys = self.vertices[rows].tolist()
        return list(zip(keys, self["to"][rows].tolist())) if self._of_edges else keys

    def _is_missing(self, name: str) -> np.ndarray:
        """What a table of results has an empty field for."""
        column = np.asarray(self[name])
        if name in self._of_vertices and column.dtype != object:
            return column.view(np.int64) == -1 if not self._has_names else np.zeros(len(column), bool)
        return missing_in(column, self._meaning(name)) if column.ndim == 1 else np.zeros(len(column), bool)

    def _integers(self, name: str) -> np.ndarray | None:
        """Of a column of integers with missing values, which have become 0; else None."""
        column, missing = as_declared(np.asarray(self[name]), self._meaning(name)), self._is_missing(name)
        return np.where(missing, 0, column.words) if column and column.kind in ("integer", "natural") and missing.any() else None

    def to_dict(self, column: str | None = None, *, nulls: bool = False) -> dict[Hashable, Any]:
        """This rank's rows of one column, by vertex or by (vertex, vertex). Local.

        With `nulls`, what is missing, unreachable or no vertex is None.
        """
        name = column or self._default_column()
        integers = self._integers(name) if nulls and self[name].dtype.kind == "f" else None
        values = (self[name] if integers is None else integers).tolist()
        for row in np.flatnonzero(self._is_missing(name)) if nulls else ():
            values[row] = None
        by_key = dict(zip(self._keys(), values))
        if self._may_repeat and len(by_key) < len(values):
            raise InputError("a dictionary would lose rows, as several have the same key; use to_pandas() or to_arrow()")
        return by_key

    def to_pandas(self, *, nulls: bool | None = None) -> Any:
        """This rank's rows as a DataFrame whose index is the vertex; after gather() all rows. Local.

        The depth of an unreachable vertex is missing, and integers stay integers. With `nulls=True`, the distance `inf` and the vertex -1 are missing
        too, and with `nulls=False` all columns are as in `columns`.
        """
        import pandas

        table = {}
        for name, column in ((name, np.asarray(column) if isinstance(column, Depths) else column) for name, column in self.columns.items()):
            table.update({name: column} if column.ndim == 1 else
                         {f"{name}_{k + 1}": column[:, k] for k in range(column.shape[1])})
            is_real = column.dtype.kind == "f" and "int" not in str(self._meaning(name).type) and self._meaning(name).type != "count"
            has_nulls = not is_real and name not in self._of_vertices if nulls is None else nulls
            if has_nulls and column.dtype.kind in "iufO" and (missing := self._is_missing(name)).any():
                integers = np.asarray(column) if column.dtype.kind in "iu" else self._integers(name)
                if is_real or integers is not None:
                    table[name] = np.where(missing, np.nan, column) if is_real else pandas.arrays.IntegerArray(integers, missing)
            if zone := re.search(r"tz=(.*)\]", str(self._declared_types.get(name))) if column.dtype.kind == "M" else None:
                table[name] = pandas.array(column).tz_localize("UTC").tz_convert(zone[1])
        for name, column in self._carried(table).items():
            has_gaps = column.dtype == object and pandas.api.types.infer_dtype(column) in ("integer", "floating", "boolean")
            table[name] = pandas.array(column) if has_gaps and nulls is not False else column
        index = pandas.Index(self.vertices if self._id_name else [], name="vertex" if self._id_name == "id" else "source", tupleize_cols=False)
        return pandas.DataFrame(table, index=index if self._id_name else None)

    def to_arrow(self) -> Any:
        """This rank's rows as a table of pyarrow; after gather() all rows. Local.

        The vertices are its column "id", or of edges "source" and "target", in the type that they came in. What is
        unreachable, or no vertex, is null.
        """
        columns = self._arrow_columns()
        table = _arrow.table_of(_ArrowStream({name: cells for name, cells in columns.items() if isinstance(cells, tuple)}, len(self)))
        return _arrow.table_of({name: table[name] if isinstance(cells, tuple) else _arrow.value_array(cells, self._declared_types.get(name))
                                for name, cells in columns.items()})

    def _arrow_vertices(self, column: Column | None, vertices: Callable[[], np.ndarray]) -> Any:
        if column is not None and column.labels is None:
            return column.for_arrow(self._id_type)
        values = vertices()
        if values.dtype != object:
            return Column.of_ids(values, dtype=values.dtype).for_arrow(self._id_type) if not self._has_names else values
        type_ = self._id_type if self._id_type in ("uuid", "binary") or "int" in self._id_type else "string"
        made = as_declared(values, Meaning(type_)) or as_declared(values, Meaning("int64"))
        return made.for_arrow("") if made else values

    def _arrow_columns(self) -> dict[str, Any]:
        """Cells as Column.for_arrow() gives them, or else an array that pyarrow must convert."""
        self._require_all_rows()
        table = {}
        if self._id_name:
            own = self._rows and not self._rows.vertex.is_changed() and self._rows.vertex
            table["source" if self._of_edges else "id"] = self._arrow_vertices(own or None, lambda: self.vertices)
        for name in self._titles():
            column, title = self._column(name), "target" if self._of_edges and name == "to" else name
            title = free_name(title, table) if title in table else title
            if (self._declared_types.get(name) == "vertex" or name in self._of_vertices) and (column or self._rows is None):
                table[title] = self._arrow_vertices(column, functools.partial(self.__getitem__, name))
                continue
            column = column or as_declared(np.asarray(self[name]), self._meaning(name))
            table[title] = column.for_arrow("") if column and column.parts else self._without_marks_for_arrow(name)
        for (name, values), type_ in itertools.zip_longest(self._carried(table).items(), self._attribute_types[:len(self.attributes)]):
            column = as_declared(values, Meaning(type_ or None))
            table[name] = column.for_arrow("") if column else values
        return table

    def _without_marks_for_arrow(self, name: str) -> np.ndarray:
        values = np.asarray(self[name])
        return np.ma.masked_array(values, self._is_missing(name)) if values.dtype.kind in "if" and values.ndim == 1 else values

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        """The Arrow stream protocol, by which polars, DuckDB and pyarrow take the table of to_arrow() without a copy. Local."""
        columns = self._arrow_columns()
        needs_pyarrow = not all(isinstance(cells, tuple) for cells in columns.values())
        return (self.to_arrow() if needs_pyarrow else _ArrowStream(columns, len(self))).__arrow_c_stream__(requested_schema)

    def _carried(self, taken: dict[str, Any]) -> dict[str, np.ndarray]:
        return {f"vertex_{name}" if name in taken else name: column for name, column in self.attributes.items()}

    def top(self, count: int = 10, column: str | None = None) -> list[tuple[Hashable, Any]]:
        """The `count` rows of all ranks with the largest values, as (vertex, value), largest first.

        Ties go to the smaller vertex; unreachable vertices and NaN are left out. InputError for a column that does not
        hold one number a row. Collective, unless this result comes from gather().
        """
        name = column or self._default_column()
        values = self[name]
        if name in self._of_vertices or values.ndim != 1:
            raise InputError(f"top() compares numbers, and the column {name} holds "
                             + ("vertices" if values.ndim == 1 else "rows"))
        if values.dtype.kind in "OM" and not all(isinstance(value, (numbers.Number, type(None))) for value in values):
            raise InputError(f"top() compares numbers, and the column {name} holds none")
        if count < 0:
            raise InputError(f"top({count}): the count is negative")
        values = np.asarray(values)
        rows = np.flatnonzero(~missing_in(values, self._meaning(name)._replace(has_gaps=True)))
        descending = -values[rows] if values.dtype.kind in "Of" else ~values[rows]
        rows = rows[np.argsort(descending, kind="stable")[:count]]
        best = list(zip(values[rows].tolist(), self._ids[rows].tolist(), self._keys(rows)))
        if not self._complete:
            best = [row for part in gather_for("top", best) for row in part]
        return [(key, value) for value, _, key in sorted(best, key=lambda row: (-row[0], row[1]))[:count]]

    def gather(self) -> Result:
        """The rows of all ranks, on every rank; each needs the memory for them. Collective."""
        if self._complete:
            return self
        parts = gather_for("gather", (self._ids, self.vertices, self.columns, self.attributes, {name: self._meaning(name) for name in self.columns}))
        ids = np.concatenate([part[0] for part in parts])
        order = np.argsort(ids.view(np.uint64), kind="stable")
        columns = {name: np.concatenate([part[2][name] for part in parts])[order] for name in self.columns}
        whole = Result(ids[order], np.concatenate([part[1] for part in parts])[order], columns, self._metrics,
                       of_edges=self._of_edges, of_vertices=self._of_vertices, complete=True)
        whole.path, whole._id_type, whole._has_names = self.path, self._id_type, self._has_names
        whole._has_no_main_column = self._has_no_main_column
        meanings = {name: [part[4][name] for part in parts] for name in self.columns}
        whole._set_meanings({name: Meaning(each[0].type, any(one.has_marks for one in each), any(one.has_gaps for one in each))
                             for name, each in meanings.items()})
        whole._mark_depths()
        for name in ("_main_name", "_id_name", "_group_keys", "_contractions", "_may_repeat", "_is_undirected"):
            setattr(whole, name, getattr(self, name))
        whole._graph_name, whole._part = self._graph_name, self
        whole._attribute_types, whole.state = self._attribute_types, self.state
        whole.attributes = {name: np.concatenate([part[3][name] for part in parts])[order] for name in self.attributes}
        return whole

    def select(self, *columns: str, **renamed: str) -> Result:
        """These columns, in this order; `select(score="rank")` renames one. They may be carried columns. Collective."""
        rows = self._table()
        titles = {**{name: name for name in columns}, **renamed}
        kept = list(rows.columns)[:1] if self._of_edges else [] if self._id_name else list(self._group_keys)
        titles = {**{name: name for name in kept}, **{name: title for name, title in titles.items() if name != title or name not in rows.further_titles()}}
        return self._with_rows(rows.with_columns({name: rows.column(title) for name, title in titles.items()}))

    def where(self, condition: str) -> Result:
        """The rows that meet a condition, such as "rank > 0.01 and country = 'NZ'". Collective.

        `id` is the vertex, and `source` and `target` are the ends of an edge. Conditions are those of Graph.read(where=...). A missing value meets only `is null`.
        """
        rows = self._table()
        result = self._with_rows(rows.taken(rows.meeting(condition)))
        result._has_no_main_column = self._has_no_main_column
        return result

    def _keys_through(self, table: Any, rows: Rows) -> dict[str, str] | None:
        """By which these rows meet their totals. Local."""
        keys = table._group_keys if isinstance(table, Result) else ()
        if not keys or (table._id_name and (self._contractions >= table._contractions or not rows.has(keys[0]))):
            return None
        return {key: "id" if table._id_name else key for key in keys}

    def join(self, *tables: Any, on: str | list[str] | Mapping[str, str] | None = None, how: Literal["left", "inner"] = "left",
             **named: Any) -> Result:
        """These rows with the columns of other tables. A name that is taken gets the suffix _2. Collective.

        Parameters
        ----------
        tables : Result, path, DataFrame, Arrow table or Series
            A result may be of another graph.
        on : name, list of names, or dict from this result's names to the table's
            The columns whose values must be equal. `id` is the vertex, and so is a name in a table that lacks it. Each row
            comes once for each of its matches. Without `on`, a table has at most one row for a vertex, and totals are
            matched through the columns that gave their groups, if these rows have them.
        how : "left" or "inner"
            "inner" leaves out the rows without a match. Otherwise these get missing values: NaN, None, NaT, or -1 for a vertex.
        named : the same, or dict
            The first column of each is called as its keyword, and further ones keyword_column.
        """
        if how not in ("left", "inner"):
            raise InputError(f'how is "left" or "inner", not {how!r}')
        rows = self._table()
        for keyword, table in [*((None, table) for table in tables), *named.items()]:
            if keys := self._keys_through(table, rows) if on is None else on or [None]:
                rows = joined_on(rows, table, keys, how == "inner", keyword, nulls_match=on is None)
                continue
            if not rows.id_name:
                raise InputError("these rows have no vertices; name the keys with on=")
            has_no_title = not hasattr(table, "columns") and getattr(table, "name", None) is None
            source = source_of(table, [keyword] if keyword and has_no_title else [], rows.numbering, "what join() takes")
            titles = source.titles(rows.numbering)
            if isinstance(source, RowsSource) and rows.carried and source.rows.carried:
                titles = [title for title in titles if title in source.rows.columns or title not in rows.titles()]
            added, is_found = source.columns_for(rows, titles)
            columns: dict[str, Column] = dict(rows.columns)
            for position, (title, column) in enumerate(added.items()):
                name = free_name(keyword_title(keyword, position, title), [*columns, *rows.further_titles()])
                columns[name] = dataclasses.replace(column, stem=None)
            rows = dataclasses.replace(rows, columns=columns)
            if how == "inner":
                rows = rows.taken(is_found)
        return self._with_rows(rows)

    def top_per_group(self, count: int, by: Any, column: str | None = None, *, smallest: bool = False) -> Result:
        """The `count` rows of each group with the largest, or `smallest`, values in `column` or in the main one. Collective.

        Ties go to the smaller vertex, and then to the earlier row. Rows without a value are left out. The group, if it is no
        column yet, and `place`, from 1, are added as columns. `by` is as in totals().
        """
        if not 0 <= operator.index(count) < 2**63:
            raise InputError(f"top_per_group({count}): the count is negative or too large")
        rows = self._table()
        keys = keys_of(by, rows) or [by]
        groups = [groups_of(key, rows) for key in keys]
        places = rows.places(column or self._default_column(), groups, count, smallest)
        best = rows.taken(places > 0)
        for own in (own for key, own in zip(keys, groups) if not isinstance(key, str)):
            [(name, group)] = (own.taken(places > 0).columns if own.vertex is rows.vertex else best.columns_in(own)[0]).items()
            best.columns[free_name(name, best.columns)] = group
        best.columns[free_name("place", best.columns)] = Column.of_numbers(places[places > 0])
        return self._with_rows(best)

    def totals(self, by: Any, *, mean: str | Iterable[str] = (), distinct: str | Iterable[str] = ()) -> Result:
        """A row for each group, with `count`, and NAME_sum, NAME_min and NAME_max of each column of numbers. Collective.

        Missing values and NaN are left out, and sums are exact before they are rounded. The rows without a group form a
        group too.

        Parameters
        ----------
        by : Result, name of a column, dict, Series or array; or a list of names and Results
            Gives each row its group. Of a Result, the first column counts. The groups of a single key are the vertices of the
            new result. With a list, its rows have no vertices, and begin with a column for each key.
        mean, distinct : name or list of names
            These columns also get NAME_mean, and NAME_distinct, the number of their different values.
        """
        rows = self._table()
        keys = keys_of(by, rows)
        groups = [groups_of(key, rows) for key in keys or [by]]
        named = [key for key in keys or [by] if isinstance(key, str)]
        totals = rows.totals(groups, keys is None, named, names_in(mean), names_in(distinct))
        totals.keys = tuple(totals.columns)[:len(keys)] if keys else tuple(groups[0].columns) if named or isinstance(by, Result) else ()
        result = Result._of(totals.settled(), '{"algorithm": "totals"}')
        result._contractions = self._contractions + 1
        return result

    def write(self, path: str | os.PathLike[str], *, raw_names: bool = False) -> None:
        """Writes the rows of all ranks as `output=` does, in the form that the name says; "name/" is a folder of Parquet.

        Collective. The file or folder appears when it is complete. A row of several numbers becomes the columns NAME_1,
        NAME_2 and so on. `raw_names` is as for an algorithm.
        """
        if holds_graph(path):
            raise InputError(f"cannot write {os.fsdecode(path)!r}: such a file holds the graph too, so call Graph.write()")
        rows = self._table()
        order, has_vectors, main_columns = self._file_layout or ([], False, 0)
        if set(order) == set(rows.columns):
            dataclasses.replace(rows, columns={name: rows.columns[name] for name in order}).write(path, has_vectors, main_columns, raw_names)
        else:
            rows.write(path, False, 0, raw_names)
