"""From arrays of ids or names to what the library takes: integers that are not negative, and a list of names."""

from __future__ import annotations

import dataclasses
import functools
import hashlib
from typing import Any

import numpy as np

from . import _native  # type: ignore[attr-defined]
from ._attributes import arrays_of
from ._names import ArrowNames, Names, hint_for, positions_of, threads_for
from ._runtime import InputError, agree, gather_for, size

CALL = "making a graph"


@dataclasses.dataclass
class Edges:
    """Read by native/graph_bindings.cpp."""

    source: np.ndarray
    target: np.ndarray
    vertices: np.ndarray  # that exist even without an edge
    weight: np.ndarray | None
    names: Names | None = None  # the arrays then hold positions in this list
    contiguous: int = 0  # so many ids from 0 on exist
    whole: bool = False
    signed: bool = False  # the names are integers in decimal
    id_type: str = ""  # as Arrow calls it, if the ids came from there
    declared_weights: bool = False  # the weights were read for their name, and not on request
    columns: dict[str, np.ndarray] = dataclasses.field(default_factory=dict)  # for vertex programs
    end_columns: tuple[str, str] = ("source", "target")
    fields_of_id: int = 1  # more if an end is joined from several columns
    weight_column: str = ""  # as messages show it
    unused_numbers: str = ""  # a column that might have been meant as the weights
    why_no_weights: str = ""  # the fault of declared weights that were left out

    def sizes(self) -> tuple[int, int]:
        return len(self.source), len(self.vertices)

    def digest(self, with_weights: bool = True) -> bytes:
        digest = hashlib.sha1(b"" if self.names is None else b"%d" % self.names.checksum())
        for array in (self.source, self.target, self.vertices, self.weight if with_weights else None):
            if array is not None:
                digest.update(np.ascontiguousarray(array).data)
        return digest.digest()

    def outline(self) -> Any:
        """The same for any order of the rows, and cheap: shares that differ here need no sorting."""
        if self.names is not None:
            return len(self.names), self.names.checksum()
        return sum(int(ids.sum(dtype=np.uint64)) for ids in (self.source, self.target, self.vertices)) % 2**64

    def in_order(self, directed: bool) -> Edges:
        """Sorted copies, which are equal for equal rows."""
        source, target, vertices = (ids.astype(np.uint64) for ids in (self.source, self.target, self.vertices))
        if not directed:
            source, target = np.minimum(source, target), np.maximum(source, target)
        rows = np.lexsort((target, source) if self.weight is None else (self.weight, target, source))
        return dataclasses.replace(self, source=source[rows], target=target[rows], vertices=np.sort(vertices),
                                   weight=None if self.weight is None else self.weight[rows],
                                   columns={name: column[rows] for name, column in self.columns.items()})


def encoded(name: str) -> bytes:
    return name.encode("utf-8", "surrogateescape")


def _column(what: str, values: Any) -> Any:
    """An array of one dimension with integers, or with objects that should be strings; or an ArrowNames."""
    if isinstance(values, ArrowNames):
        return values if len(values) else np.empty(0, np.int64)
    if np.isscalar(values):
        raise InputError(f"{what} is {values!r}; an array of vertices is wanted")
    if np.ma.is_masked(values):
        raise InputError(f"{what} has masked elements")
    if hasattr(values, "columns"):
        raise InputError(f"{what} is a table; one of its columns is wanted")
    if not hasattr(values, "dtype"):  # NumPy would make strings of [1, "a"], and reals of [0, 2**63]
        values = np.array(values if isinstance(values, (list, tuple)) else list(values), dtype=object)
    array = np.asarray(values)
    if array.ndim != 1:
        raise InputError(f"{what} has {array.ndim} dimensions; one is wanted")
    if len(array) == 0:
        return np.empty(0, np.int64)
    if array.dtype.kind == "T":  # StringDType, whose missing values are refused as objects
        return array.astype(object)
    if array.dtype == object and not isinstance(array[0], str):
        for i, value in enumerate(array):
            if not isinstance(value, (int, np.integer)) or isinstance(value, bool) or not 0 <= value < 2**64:
                raise InputError(f"{what}[{i}] is {value!r}: vertices are all strings, or all whole numbers from 0"
                                 + hint_for(value))
        array = array.astype(np.uint64)
    if array.dtype.kind in "OU":
        return array
    if array.dtype.kind not in "iu":
        raise InputError(f"{what} holds {array.dtype}: vertices are integers or strings"
                         + (" (pandas makes floats of a column with missing values)" if array.dtype.kind == "f" else ""))
    if array.dtype.kind == "i" and array.min() < 0:
        raise InputError(f"{what}[{array.argmin()}] is {array.min()}: ids are not negative")
    if array.dtype.kind == "u" and array.max() == 2**64 - 1:
        raise InputError(f"{what}[{array.argmax()}] is 2**64 - 1, which stands for no vertex")
    return array if array.itemsize >= 4 and array.dtype.isnative else array.astype(np.uint64)


def real_weights(values: Any, count: int) -> np.ndarray:
    try:
        given = np.asarray(values)
        if np.iscomplexobj(given):
            raise TypeError("they are complex")
        if np.ma.is_masked(values) or (given.dtype.kind in "mM" and np.isnat(given).any()):
            raise ValueError("some are missing")
        weight = np.asarray(values, dtype=np.float64)
    except (TypeError, ValueError) as error:
        raise InputError(f"weights must be real numbers: {error}") from None
    if weight.shape != (count,):
        raise InputError(f"weight has the shape {weight.shape}, for {count} edges")
    if not np.isfinite(weight).all():
        first = np.isfinite(weight).argmin()
        raise InputError(f"weight[{first}] is {weight[first]}: weights are finite")
    return weight


def _copy_of_ids(ids: np.ndarray, threads: int) -> np.ndarray:
    """The graph is built later, and must not change with the user's arrays. Ids take 32 bits if they fit."""
    short = np.empty(len(ids), np.int32)
    return short if _native.copy_short_ids(ids, short, threads) else ids.copy()


def local_edges(source: Any, target: Any, weight: Any, vertices: Any, threads: int = 1) -> Edges:
    counted = isinstance(vertices, (int, np.integer))
    columns = {"source": _column("source", source), "target": _column("target", target),
               "vertices": _column("vertices", [] if vertices is None or counted else vertices)}
    count = len(columns["source"])
    if len(columns["target"]) != count:
        raise InputError(f"source has {count} elements, target {len(columns['target'])}")
    names = None
    if any(column.dtype.kind in "OU" for column in columns.values()):
        columns, names = positions_of(columns, threads)
    else:
        columns["vertices"] = columns["vertices"].copy()
    if counted and (names is not None or not 0 <= vertices < 2**63):
        raise InputError(f"vertices={vertices}: a number of vertices is not negative, and does not go with names")
    return Edges(**columns, weight=None if weight is None else real_weights(weight, count), names=names,
                 contiguous=int(vertices) if counted else 0)


def numbered(columns: dict[str, np.ndarray], weight: Any, threads: int) -> Edges:
    """Edges between integers that may be negative; `columns` are source, target and vertices."""
    if any(column.dtype.kind == "u" and len(column) and column.max() >= 2**63 for column in columns.values()):
        raise InputError("some ids are negative and others above 2**63 - 1")
    positions, names = positions_of(columns, threads, signed=True)
    edges = local_edges(positions["source"], positions["target"], weight, positions["vertices"])
    return dataclasses.replace(edges, names=names, signed=True)


def integer_edges(source: Any, target: Any, weight: Any, vertices: Any, threads: int) -> Edges:
    """numbered(), for columns that are not checked yet."""
    listed = np.arange(vertices) if isinstance(vertices, (int, np.integer)) else [] if vertices is None else vertices
    if isinstance(source, ArrowNames) or isinstance(target, ArrowNames):
        raise InputError(f"{'source' if isinstance(source, ArrowNames) else 'target'} holds object, while other vertices are negative integers")
    columns = {"source": np.asarray(source), "target": np.asarray(target), "vertices": np.asarray(listed)}
    for what, column in columns.items():
        if column.size and (column.dtype.kind not in "iu" or column.ndim != 1):
            raise InputError(f"{what} holds {column.dtype}, while other vertices are negative integers")
    return numbered(columns, weight, threads)


def edges_of(source: Any, target: Any, weight: Any, vertices: Any, whole: bool | None, options: dict[str, Any],
             columns: Any = None) -> Edges:
    """See Graph.from_arrays(). Collective."""
    threads = threads_for(CALL, options)

    def own() -> Edges:
        edges = local_edges(source, target, weight, vertices, threads)
        if edges.names is None:
            edges.source, edges.target = _copy_of_ids(edges.source, threads), _copy_of_ids(edges.target, threads)
        if edges.weight is not None and not isinstance(weight, list):
            edges.weight = edges.weight.copy()
        if columns is not None:
            if not hasattr(columns, "keys"):
                raise InputError("edge_columns is a dictionary from names to arrays")
            edges.columns = arrays_of(columns, columns.keys(), len(edges.source))
        return edges

    return shared(agree(CALL, own), whole, options)


def _is_same_everywhere(value: Any) -> bool:
    return len(set(gather_for(CALL, value))) == 1


def _as_whole(edges: Edges, whole: bool | None, options: dict[str, Any]) -> Edges:
    """Marks the edges as whole if all ranks, which have equally many, have the same in any order. Collective."""
    if _is_same_everywhere(edges.digest()):
        return dataclasses.replace(edges, whole=True)
    if not _is_same_everywhere(edges.outline()):
        return edges
    keeps_ends = bool(options.get("bipartite")) or (options.get("directed") is not False and not options.get("symmetrise"))
    for keeps in sorted({True, keeps_ends}, reverse=True):  # the order of the ends tells opposite edges from parallel ones
        ordered = agree(CALL, functools.partial(edges.in_order, keeps))  # ranks take slices of one order
        if _is_same_everywhere(ordered.digest()):
            return dataclasses.replace(ordered, whole=True)
    if whole is None and _is_same_everywhere(ordered.digest(with_weights=False)):
        raise InputError("all ranks have the same edges, but with different weights; give them the same weights for one graph, "
                         "or add up the edges of all ranks with whole=False")
    return edges


def shared(edges: Edges, whole: bool | None, options: dict[str, Any]) -> Edges:
    """Settles with the other ranks what their edges are together. Collective."""
    if size() == 1:
        return edges
    ranks = gather_for(CALL, {"names": edges.names is not None, "weights": edges.weight is not None, "whole": whole,
                              "sizes": edges.sizes(), "contiguous": edges.contiguous})
    bringing = [other for other in ranks if any(other["sizes"])] or ranks
    for what, among in (("names", bringing), ("weights", bringing), ("whole", ranks)):
        if any(other[what] != among[0][what] for other in among):
            raise InputError(f"the ranks differ in {what}: all or none of them must give it")
    if not any(edges.sizes()):
        edges.names = positions_of({"none": []}, 1)[1] if bringing[0]["names"] else None
        edges.weight = np.empty(0) if bringing[0]["weights"] else None
    edges.contiguous = max(other["contiguous"] for other in ranks)
    if whole is not False:
        if all(other["sizes"] == edges.sizes() for other in ranks):
            edges = _as_whole(edges, whole, options)
        if whole and not edges.whole:
            raise InputError("the ranks have different edges, though each should have the whole graph")
    return edges
