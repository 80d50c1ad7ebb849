"""Start values of vertices, from the forms in which users have them."""

from __future__ import annotations

import hashlib
import json
from typing import Any, Mapping

import numpy as np

from ._rows.rows import Rows
from ._runtime import Error, InputError, agree, gather_for
from .result import Result

CALL = "taking start values"


def digest_of(identity: Any, with_weights: bool) -> str:
    """What a checkpoint records of the arguments that are no options."""
    return hashlib.sha1(json.dumps([identity, with_weights]).encode()).hexdigest()[:8]


def _by_vertex(values: Any) -> tuple[list[Any] | None, np.ndarray]:
    """The vertices, unless rows come in the order of Graph.vertices(); and the rows."""
    if isinstance(values, Mapping):
        return list(values), np.array(list(values.values()))
    if hasattr(values, "index") and hasattr(values, "to_numpy"):  # of pandas
        return values.index.tolist(), values.to_numpy()
    return None, np.asarray(values)


def _joined_values(own: Rows, values: Result, may_lack: bool, may_have_others: bool) -> tuple[Rows, np.ndarray]:
    """Those of `own` that have values, and these. Collective."""
    source, titles = values._source(own.numbering.labels), values._titles()
    if not titles:
        raise InputError("values has no columns")
    columns, is_found = source.columns_for(own, titles)
    if not may_lack and (missing := own.first_vertex(~is_found)):
        raise InputError(f"values has nothing for the vertex {missing[0]!r}")
    counts = gather_for(CALL, (len(values), int(is_found.sum())))
    given = counts[0][0] if values._complete else sum(count[0] for count in counts)
    if given != sum(count[1] for count in counts) and not may_have_others:
        raise InputError("values name a vertex twice, or one that is not there: give those of the graph, or of this rank")
    arrays = [column.taken(is_found).values for column in columns.values()]
    return own.taken(is_found), arrays[0] if len(arrays) == 1 else np.column_stack(arrays)


class VertexValues:
    """A row for each of this rank's vertices. Construction and all methods but rows_of() are collective."""

    def __init__(self, graph: Any, values: Any, may_be_partial: bool = False) -> None:
        """With `may_be_partial`, a Result may lack vertices, which then get no row, and may have others."""
        own = graph._own_rows()
        if isinstance(values, Result):
            own, values = _joined_values(own, values, may_be_partial, may_be_partial or graph._is_subgraph)
        self.ids = own.ids
        self.rows, given = agree(CALL, lambda: self._choose(own, values))
        counts = gather_for(CALL, (given, len(self.ids), self.rows.dtype, self.rows.shape[1:]))
        total = sum(count[1] for count in counts)
        if any(given not in (owned, total) for given, owned, *_ in counts) and not graph._is_subgraph:
            raise InputError("values name a vertex twice, or one that is not there: give those of the graph, or of this rank")
        if not len(self.ids):  # an empty list has no type or width
            like = next((count for count in counts if count[1]), counts[0])
            self.rows = np.empty((0, *like[3]), like[2])
        if len({count[3] for count in counts if count[1]}) > 1:
            raise InputError("the rows of values differ in width between the ranks")

    @staticmethod
    def _choose(own: Rows, values: Any) -> tuple[np.ndarray, int]:
        keys, rows = _by_vertex(values)
        if isinstance(values, str):
            raise InputError("values are numbers, not the name of a file; read it first, as with pandas.read_csv()")
        if rows.dtype.kind not in "biuf" or rows.ndim > 2:
            raise InputError(f"values are numbers, or rows of numbers; these are {rows.dtype} of the shape {rows.shape}")
        if rows.ndim == 0:
            return np.full(len(own.ids), rows), len(own.ids)
        if keys is None:
            if len(rows) != len(own.ids):
                raise InputError(f"values has {len(rows)} rows, and this rank {len(own.ids)} vertices: an array follows "
                                 "Graph.vertices(); a dict or a pandas Series may have all vertices")
            return rows, len(rows)
        position = {key: i for i, key in enumerate(keys)}
        if len(position) < len(keys):
            raise InputError("values name a vertex twice, or one that is not there: give those of the graph, or of this rank")
        try:
            return rows[np.array([position[vertex] for vertex in own.vertices().tolist()], np.int64)], len(keys)
        except KeyError as missing:
            raise InputError(f"values has nothing for the vertex {missing}") from None

    def rows_of(self, ids: np.ndarray) -> np.ndarray:
        """A copy of the rows, if `ids` are still this rank's. Local."""
        if not np.array_equal(ids, self.ids):
            raise Error("a rank has died, and its share of the values with it")
        return self.rows.copy()

    def as_start_values(self, rows: bool) -> tuple[np.ndarray, np.ndarray]:
        """Ids and a matrix, for an algorithm of the table; `rows`: it takes several numbers a vertex."""
        def matrix() -> np.ndarray:
            made = np.ascontiguousarray(self.rows[:, None] if self.rows.ndim == 1 else self.rows, np.float64)
            if not np.isfinite(made).all() or made.shape[1] == 0 or (made.shape[1] > 1 and not rows):
                raise InputError(f"values are {'rows of finite numbers' if rows else 'one finite number per vertex'}")
            return made

        return self.ids, agree(CALL, matrix)

    def fingerprint(self) -> int:
        """Of all rows, however they are dealt to ranks; not a cryptographic hash."""
        bits = np.ascontiguousarray(self.rows, np.float64).view(np.uint64)
        bits = bits[:, None] if bits.ndim == 1 else bits
        places = self.ids.astype(np.uint64)[:, None] * np.uint64(bits.shape[1]) + np.arange(bits.shape[1], dtype=np.uint64)
        odd = np.uint64(0x9E3779B97F4A7C15)
        mixed = (bits ^ (bits >> np.uint64(32)) ^ (places * odd)) * odd
        return sum(gather_for(CALL, int((mixed ^ (mixed >> np.uint64(29))).sum(dtype=np.uint64)))) % 2**64
