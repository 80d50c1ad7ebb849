"""A graph together with its results: written as GraphML or GEXF, or drawn."""

from __future__ import annotations

import math
import os
import re
from typing import TYPE_CHECKING, Any

from . import _display
from ._runtime import InputError, collective
from .result import UNREACHABLE, Result

if TYPE_CHECKING:
    from .graph import Graph


def _require_own(graph: Graph, result: Any) -> None:
    if not isinstance(result, Result) or result._graph_name != graph._name:
        raise InputError("that is not the result of an algorithm on this graph")


def write(graph: Graph, path: str | os.PathLike[str], results: dict[str, Result]) -> None:
    graph._require_no_labels("write()")
    if not re.search(r"\.(graphml|gexf)(\.gz|\.zst)?$", os.fsdecode(path), re.IGNORECASE):
        raise InputError(f"cannot write {os.fsdecode(path)!r}: the name must end in .graphml or .gexf")
    columns, labels = [], {}
    for keyword, result in results.items():
        _require_own(graph, result)
        if result._of_edges:
            raise InputError(f"the rows of {keyword} are edges: give its run output={os.fsdecode(path)!r}")
        for name, numbers, kind, texts in result._attributes(keyword):
            columns.append((name, numbers, kind))
            labels.update({name: texts} if texts else {})
    ids = graph._own_vertices()._ids
    if any(len(numbers) != len(ids) for _, numbers, _ in columns):
        raise InputError("a result has other vertices than the graph")
    with collective(f"writing {graph._name} with {list(results)} to {os.fsdecode(path)!r}") as runtime:
        graph._native.write(runtime, os.fsencode(path), ids, columns, labels)


def draw(graph: Graph, result: Result | None, column: str | None) -> _display.Drawing:
    if (count := graph.vertex_count()) > _display.MOST_DRAWN:
        raise InputError(f"{count} vertices are too many to draw: take a subgraph() of at most {_display.MOST_DRAWN}, "
                         "or write() the graph for Gephi")
    vertices = graph._own_vertices().gather().vertices.tolist()
    edges: list[Any] = graph.edges().gather()._keys()
    if result is None:
        return _display.draw(vertices, edges, graph._directed, {}, of_edges=False, are_groups=False)
    _require_own(graph, result)
    whole, name = result.gather(), column or result._main_column()
    if whole[name].ndim != 1:
        raise InputError(f"the column {name} has several numbers for each vertex")
    are_groups = name in result._of_vertices or name in ("color", "predicted") or whole[name].dtype.kind not in "biuf"
    none = [None, UNREACHABLE, math.inf, *([-1] if name in result._of_vertices and not result._has_names else [])]
    values: dict[Any, Any] = {key: value for key, value in whole.to_dict(name).items()
                              if value not in none and not (isinstance(value, float) and math.isnan(value))}
    if result._of_edges:  # a row may name its ends in the other order, or be no edge of the graph
        known = {*edges, *((v, u) for u, v in edges)}
        values = {**{(v, u): value for (u, v), value in values.items()}, **values}
        edges += [edge for edge in whole._keys() if edge not in known]
    return _display.draw(vertices, edges, graph._directed, values, of_edges=result._of_edges, are_groups=are_groups)
