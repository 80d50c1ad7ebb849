"""From arrays of ids or names to what the library takes: integers that are not negative, and a list of names."""

from __future__ import annotations

import dataclasses
import hashlib
import pickle
import zlib
from typing import Any

import numpy as np

from ._attributes import arrays_of
from ._runtime import InputError, agree, gather_for, size, warn

CALL = "making a graph"


@dataclasses.dataclass
class Edges:
    """Read by native/graph_bindings.cpp."""

    source: np.ndarray
    target: np.ndarray
    vertices: np.ndarray  # that exist even without an edge
    weight: np.ndarray | None
    names: list[bytes] | None = None  # the arrays then hold positions in this list
    contiguous: int = 0  # so many ids from 0 on exist
    whole: bool = False
    signed: bool = False  # the names are integers in decimal
    id_type: str = ""  # as Arrow calls it, if the ids came from there
    unread_weights: bool = False  # their table has weights that were not asked for
    columns: dict[str, np.ndarray] = dataclasses.field(default_factory=dict)  # for vertex programs
    end_columns: tuple[str, str] = ("source", "target")
    weight_column: str = ""  # as messages show it
    unused_numbers: str = ""  # a column that might have been meant as the weights

    def sizes(self) -> tuple[int, int]:
        return len(self.source), len(self.vertices)

    def digest(self, with_weights: bool = True) -> bytes:
        digest = hashlib.sha1(pickle.dumps(self.names))
        for array in (self.source, self.target, self.vertices, self.weight if with_weights else None):
            if array is not None:
                digest.update(np.ascontiguousarray(array).data)
        return digest.digest()

    def outline(self) -> Any:
        """The same for any order of the rows, and cheap: shares that differ here need no sorting."""
        if self.names is not None:
            return len(self.names), sum(map(zlib.crc32, self.names))
        return sum(int(ids.sum(dtype=np.uint64)) for ids in (self.source, self.target, self.vertices)) % 2**64

    def in_order(self, directed: bool) -> Edges:
        """Sorted copies, which are equal for equal rows."""
        source, target, vertices = (ids.astype(np.uint64) for ids in (self.source, self.target, self.vertices))
        names = self.names
        if names is not None:
            order = sorted(range(len(names)), key=names.__getitem__)
            place = np.argsort(np.array(order, np.int64)).astype(np.uint64)
            source, target, vertices, names = place[source], place[target], place[vertices], [names[i] for i in order]
        if not directed:
            source, target = np.minimum(source, target), np.maximum(source, target)
        rows = np.lexsort((target, source) if self.weight is None else (self.weight, target, source))
        return dataclasses.replace(self, source=source[rows], target=target[rows], vertices=np.sort(vertices), names=names,
                                   weight=None if self.weight is None else self.weight[rows],
                                   columns={name: column[rows] for name, column in self.columns.items()})


def doubt(line: str, strict: bool) -> None:
    """Warns of a guess. Local, and alike on all ranks."""
    if strict:
        raise InputError(f"strict allows no guess: {line}")
    warn(line)


def encoded(name: str) -> bytes:
    return name.encode("utf-8", "surrogateescape")


def _hint_for(vertex: Any) -> str:
    missing = isinstance(vertex, float) and vertex != vertex
    return " (pandas reads a name such as NA as missing, unless keep_default_na=False)" if missing else ""


def _column(what: str, values: Any) -> np.ndarray:
    """One dimension of integers, or of objects that should be strings."""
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
    if array.dtype == object and not isinstance(array[0], str):
        for i, value in enumerate(array):
            if not isinstance(value, (int, np.integer)) or isinstance(value, bool) or not 0 <= value < 2**64:
                raise InputError(f"{what}[{i}] is {value!r}: vertices are all strings, or all whole numbers from 0"
                                 + _hint_for(value))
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


def _weights(values: Any, count: int) -> np.ndarray:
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


def local_edges(source: Any, target: Any, weight: Any, vertices: Any) -> Edges:
    counted = isinstance(vertices, (int, np.integer))
    columns = {"source": _column("source", source), "target": _column("target", target),
               "vertices": _column("vertices", [] if vertices is None or counted else vertices)}
    count = len(columns["source"])
    if len(columns["target"]) != count:
        raise InputError(f"source has {count} elements, target {len(columns['target'])}")
    names = None
    if any(column.dtype.kind in "OU" for column in columns.values()):
        positions: dict[Any, int] = {}
        for what, column in columns.items():
            columns[what] = np.array([positions.setdefault(name, len(positions)) for name in column.tolist()], np.int64)
        for name in positions:
            if not isinstance(name, str) or not name:
                raise InputError(f"a vertex is {name!r}, while others have names: these are strings, and not empty"
                                 + _hint_for(name))
        names = [encoded(name) for name in positions]
    if counted and (names is not None or not 0 <= vertices < 2**63):
        raise InputError(f"vertices={vertices}: a number of vertices is not negative, and does not go with names")
    return Edges(**columns, weight=None if weight is None else _weights(weight, count), names=names,
                 contiguous=int(vertices) if counted else 0)


def numbered(columns: dict[str, np.ndarray], weight: Any) -> Edges:
    """Edges between integers that may be negative; `columns` are source, target and vertices."""
    if any(len(column) and column.max() >= 2**63 for column in columns.values()):
        raise InputError("some ids are negative and others above 2**63 - 1")
    ids, positions = np.unique(np.concatenate([column.astype(np.int64) for column in columns.values()]), return_inverse=True)
    source, target, vertices = np.split(positions, np.cumsum([len(column) for column in columns.values()])[:2])
    return dataclasses.replace(local_edges(source, target, weight, vertices), names=[b"%d" % id_ for id_ in ids.tolist()], signed=True)


def integer_edges(source: Any, target: Any, weight: Any, vertices: Any) -> Edges:
    """numbered(), for columns that are not checked yet."""
    listed = np.arange(vertices) if isinstance(vertices, (int, np.integer)) else [] if vertices is None else vertices
    columns = {"source": np.asarray(source), "target": np.asarray(target), "vertices": np.asarray(listed)}
    for what, column in columns.items():
        if column.size and (column.dtype.kind not in "iu" or column.ndim != 1):
            raise InputError(f"{what} holds {column.dtype}, while other vertices are negative integers")
    return numbered(columns, weight)


def edges_of(source: Any, target: Any, weight: Any, vertices: Any, whole: bool | None, options: dict[str, Any],
             columns: Any = None) -> Edges:
    """See Graph.from_arrays(). Collective."""
    def own() -> Edges:
        edges = local_edges(source, target, weight, vertices)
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
    ordered = agree(CALL, lambda: edges.in_order(keeps_ends))  # ranks take slices of one order
    if _is_same_everywhere(ordered.digest()):
        return dataclasses.replace(ordered, whole=True)
    if whole is None and _is_same_everywhere(ordered.digest(with_weights=False)):
        doubt("all ranks have the same edges with different weights, so the edges of every rank are added to the graph; "
              "whole=False confirms that",
              bool(options.get("strict")))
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
        edges.names = [] if bringing[0]["names"] else None
        edges.weight = np.empty(0) if bringing[0]["weights"] else None
    edges.contiguous = max(other["contiguous"] for other in ranks)
    if whole is not False:
        if all(other["sizes"] == edges.sizes() for other in ranks):
            edges = _as_whole(edges, whole, options)
        if whole and not edges.whole:
            raise InputError("the ranks have different edges, though each should have the whole graph")
    return edges
