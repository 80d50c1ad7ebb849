"""Between Arrow's tables and the package's arrays, by pyarrow."""

from __future__ import annotations

import dataclasses
import uuid
from typing import Any

import numpy as np

from ._edges import Edges, local_edges, numbered
from ._runtime import InputError


def _pyarrow() -> Any:
    try:
        import pyarrow
        import pyarrow.compute
    except ImportError:
        raise ImportError("Arrow tables need pyarrow: pip install pyarrow") from None
    return pyarrow


@dataclasses.dataclass
class EdgeColumns:
    """This rank's columns, without nulls."""

    ids: dict[str, Any]  # source, target and vertices
    weight: np.ndarray | None
    id_type: str
    skipped: int

    def is_negative(self) -> bool:
        pa = _pyarrow()
        return any(pa.types.is_integer(ids.type) and len(ids) and pa.compute.min(ids).as_py() < 0 for ids in self.ids.values())

    def edges(self, signed: bool) -> Edges:
        pa = _pyarrow()
        if pa.types.is_integer(self.ids["source"].type):
            columns = {what: np.array(ids.to_numpy()) for what, ids in self.ids.items()}  # copies: their owner may change them
            edges = numbered(columns, self.weight) if signed else local_edges(**columns, weight=self.weight)
        else:
            encoded = pa.chunked_array([chunk for ids in self.ids.values() for chunk in ids.chunks], pa.large_binary())
            names = encoded.unique()
            edges = local_edges(**{what: pa.compute.index_in(ids, value_set=names).to_numpy() for what, ids in self.ids.items()},
                                weight=self.weight)
            edges.names = names.to_pylist()
            if b"" in edges.names:
                raise InputError("a vertex has an empty name")
        edges.id_type = self.id_type
        return edges


def _plain(column: Any) -> Any:
    """Without dictionaries and views, which few of Arrow's functions take."""
    pa = _pyarrow()
    if pa.types.is_dictionary(column.type):
        empty = _plain(pa.array([], column.type.value_type))
        return pa.chunked_array([_plain(chunk.dictionary).take(chunk.indices) for chunk in column.chunks], empty.type)
    kind = str(column.type)
    return column.cast(f"large_{kind.removesuffix('_view')}") if kind in ("string_view", "binary_view") else column


def _id_column(name: str, column: Any) -> tuple[Any, str]:
    """Integers or bytes, and what the library calls their type."""
    pa = _pyarrow()
    column = _plain(column)
    if pa.types.is_integer(column.type):
        return column, str(column.type)
    if getattr(column.type, "extension_name", "") == "arrow.uuid":
        return pa.chunked_array([[str(id_).encode() for id_ in column.to_pylist()]], pa.large_binary()), "uuid"
    for kind in ("string", "binary"):
        if str(column.type) in (kind, f"large_{kind}"):
            return column.cast(f"large_{kind}").cast(pa.large_binary()), kind
    raise InputError(f"column {name!r} has the type {column.type}, which cannot be an id")


def edge_columns(data: Any, source: str, target: str, weight: str | None, vertices: Any, skip_nulls: bool) -> EdgeColumns:
    """See Graph.from_arrow(). Local."""
    if not hasattr(data, "__arrow_c_stream__"):
        raise InputError(f"a table with the Arrow stream protocol is wanted, not {type(data).__name__}")
    pa = _pyarrow()
    reader = pa.RecordBatchReader.from_stream(data)
    wanted = [source, target] + ([] if weight is None else [weight])
    for name in wanted:
        if reader.schema.names.count(name) != 1:
            raise InputError(f"there is no single column {name!r}, but {', '.join(map(repr, reader.schema.names))}")
    distinct = list(dict.fromkeys(wanted))
    table = pa.Table.from_batches((batch.select(distinct) for batch in reader), pa.schema(map(reader.schema.field, distinct)))
    plain = {name: _plain(table[name]) for name in distinct}
    valid = np.ones(table.num_rows, bool)
    for name in distinct:
        valid &= plain[name].is_valid().to_numpy()
        if not skip_nulls and not valid.all():
            raise InputError(f"row {valid.argmin() + 1}: column {name!r} is null; skip_nulls=True leaves such rows out")
    kept = plain if valid.all() else {name: column.filter(pa.array(valid)) for name, column in plain.items()}
    listed = _vertex_column(vertices, kept[source])
    ids, types = zip(*(_id_column(name, column) for name, column in ((source, kept[source]), (target, kept[target]), ("vertices", listed))))
    if len({pa.types.is_integer(column.type) for column in ids}) != 1:
        raise InputError(f"the ids are integers in some columns and not in others: {', '.join(types)}")
    if weight is not None and not any(test(kept[weight].type) for test in (pa.types.is_integer, pa.types.is_floating, pa.types.is_decimal)):
        raise InputError(f"column {weight!r} has the type {kept[weight].type}, which cannot be a weight")
    weights = None if weight is None else np.array(kept[weight].to_numpy(), np.float64)
    return EdgeColumns(dict(zip(("source", "target", "vertices"), ids)), weights, types[0] if len(set(types)) == 1 else "",
                       int((~valid).sum()))


def _vertex_column(vertices: Any, like: Any) -> Any:
    pa = _pyarrow()
    if vertices is None:
        return like.slice(0, 0)
    column = pa.chunked_array(vertices if hasattr(vertices, "__arrow_c_stream__") else [pa.array(vertices)])
    if pa.types.is_struct(column.type):  # a table
        names = [field.name for field in column.type]
        column = column.flatten()[names.index("id") if "id" in names else 0]
    if column.null_count:
        raise InputError("vertices has nulls")
    return column if len(column) else like.slice(0, 0)


def id_array(values: np.ndarray, id_type: str, none: np.ndarray | None = None) -> Any:
    """Vertices in the type that they came in; null where `none` is true."""
    pa = _pyarrow()
    if values.dtype != object:
        return pa.array(values, mask=none).cast(id_type if "int" in id_type else values.dtype.name)
    items = values.tolist()
    if id_type == "uuid":
        return pa.array([item and uuid.UUID(item).bytes for item in items], pa.binary(16)).cast(pa.uuid())
    if id_type == "binary":
        return pa.array([item and item.encode("utf-8", "surrogateescape") for item in items], pa.binary())
    return pa.array(items, id_type if "int" in id_type else None if items else pa.string())


def table_of(columns: dict[str, Any]) -> Any:
    return _pyarrow().table(columns)


def value_array(values: np.ndarray, missing: np.ndarray | None = None) -> Any:
    """A row of several numbers becomes a list."""
    pa = _pyarrow()
    if values.ndim == 2:
        return pa.FixedSizeListArray.from_arrays(pa.array(values.ravel()), values.shape[1])
    return pa.array(values, mask=missing)
