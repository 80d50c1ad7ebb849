"""Between the ids that the engine works with and the vertices as the user knows them."""

from __future__ import annotations

import dataclasses
import decimal
import numbers
from collections.abc import Hashable, Iterable
from typing import Any

import numpy as np

from .. import _native  # type: ignore[attr-defined]
from .._columns import text_of
from .._edges import encoded
from .._runtime import Error, collective, started_runtime

NO_VERTEX = -1  # all bits of an id


def objects(items: Iterable[Any], count: int = -1) -> np.ndarray:
    """An array of one dimension, even of lists."""
    return np.fromiter(items, object, count)


def is_vertex(ids: np.ndarray) -> np.ndarray:
    return np.asarray(ids.view(np.int64) != NO_VERTEX)


def shown_vertices(ids: np.ndarray, names: Any, labels: np.ndarray | None) -> np.ndarray:
    """`names` have been fetched for these ids, or are None. Local."""
    if names is None:
        return ids if labels is None else labels[ids]
    cells = names.column(np.ascontiguousarray(ids).ravel())
    if not names.are_signed:
        return objects(cells.texts(False), ids.size).reshape(ids.shape)
    signed = np.frombuffer(cells, np.int64).reshape(ids.shape)
    is_named = is_vertex(ids)
    return signed if is_named.all() else np.where(is_named, signed.astype(object), np.array(None))


def name_of(vertex: Any) -> bytes:
    return b"" if vertex is None else vertex if isinstance(vertex, bytes) else encoded(text_of(vertex))


def _id_of_number(vertex: Any) -> int:
    if isinstance(vertex, str):  # 007 is not the vertex 7
        is_whole = vertex.isdecimal() and str(int(vertex)) == vertex
    else:
        is_whole = isinstance(vertex, numbers.Integral) or (isinstance(vertex, (numbers.Real, decimal.Decimal)) and float(vertex).is_integer())
    return int(vertex) if is_whole and 0 <= int(vertex) < 2**64 else 2**64 - 1


@dataclasses.dataclass
class Numbering:
    """That of a graph, or of groups."""

    native: Any  # see native/numbering.hpp
    labels: np.ndarray | None = None  # by id, and then None, for vertices that are neither numbers nor strings

    def has_lost_ranks(self) -> bool:
        """Local."""
        return bool(self.native.has_lost_ranks(started_runtime()))

    def require_all_ranks(self) -> None:
        """Local."""
        if self.has_lost_ranks():
            raise Error("a rank has died, and its rows of an earlier result with it; start the script again")

    def fetch_names(self, ids: np.ndarray) -> Any:
        """For shown_vertices(). Collective."""
        if not self.native.has_names:
            return None
        with collective("fetching names") as runtime:
            return _native.names_of_ids(runtime, self.native, np.ascontiguousarray(ids).ravel())

    def ids_of(self, vertices: Any) -> np.ndarray:
        """As int64; NO_VERTEX for what cannot be a vertex. Without names, the graph may still lack one. Collective."""
        if self.native.has_names:
            words = list(map(name_of, _as_list(vertices)))
            with collective("finding vertices") as runtime:
                return np.asarray(_native.ids_of_names(runtime, self.native, words))
        if self.labels is not None:
            return ids_among(self.labels, vertices)
        if isinstance(vertices, np.ndarray) and vertices.dtype.kind in "iu":
            return np.where(vertices < 0, NO_VERTEX, vertices.astype(np.int64))
        return np.array(list(map(_id_of_number, _as_list(vertices))), np.uint64).view(np.int64)


def ids_among(labels: Any, vertices: Any) -> np.ndarray:
    """As Numbering.ids_of(). Local."""
    known: dict[Hashable, int] = {label: i for i, label in enumerate(labels[:-1])}
    return np.array([known.get(vertex, NO_VERTEX) for vertex in _as_list(vertices)], np.int64)


def _as_list(vertices: Any) -> list[Any]:
    return list(vertices.tolist() if hasattr(vertices, "tolist") else vertices)
