"""What embed() and classify() take and give beyond the other algorithms."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np

from ._runtime import InputError, agree, gather_for
from ._values import VertexValues, _by_vertex
from .result import Result

CALL = "taking the input of a training"
SPLITS = {"train": 1, "training": 1, "validation": 2, "valid": 2, "val": 2, "dev": 2, "test": 3, "testing": 3,
          **dict.fromkeys(("", "none", "nan", "<na>"), 0)}


def earlier_vectors(graph: Any, values: Any) -> VertexValues:
    """Those of the vertices that the graph still has. Collective."""
    if isinstance(values, Result):
        values = values.gather()
    keys, rows = agree(CALL, lambda: _by_vertex(values))
    if keys is None:
        return VertexValues(graph, rows)
    own, position = graph.vertices().tolist(), {key: i for i, key in enumerate(keys)}
    places = np.array([position.get(vertex, -1) for vertex in own], np.int64)
    if not any(gather_for(CALL, bool((places >= 0).any()))):
        raise InputError("values has no vertex of this graph")
    start = VertexValues(graph, rows[places] if len(rows) else np.zeros(len(own)))
    start.ids, start.rows = start.ids[places >= 0], start.rows[places >= 0]
    return start


def labelled_rows(graph: Any, frame: Any, options: dict[str, Any]) -> tuple[VertexValues, np.ndarray]:
    """The rows that liblearn takes, and the classes. Removes the options that name columns. Collective."""
    label, split, ignore = (options.pop(keyword, None) for keyword in ("label", "split", "ignore"))
    label = label or "label"

    def check() -> tuple[str | None, list[Any]]:
        if not (hasattr(frame, "index") and hasattr(frame, "columns")):
            raise InputError("vertices is a pandas DataFrame whose index is the vertex; give a file to Graph.read()")
        chosen = split or ("split" if "split" in frame.columns else None)
        others = [label, *([chosen] if chosen else []), *(ignore.split(",") if isinstance(ignore, str) else ignore or [])]
        for name in others:
            if name not in frame.columns:
                raise InputError(f"vertices has no column {name!r}")
        return chosen, others

    split, others = agree(CALL, check)
    classes = np.array(sorted({each for part in gather_for(CALL, set(frame[label].dropna())) for each in part}))

    def numbered() -> Any:
        rows = frame.drop(columns=others)
        for name, kind in rows.dtypes.items():
            if kind.kind not in "biuf":
                raise InputError(f"the column {name!r} holds no numbers; ignore leaves it out")
        rows = rows.astype(np.float64)
        rows = rows.fillna(rows.mean()).fillna(0)
        labels = frame[label].astype(object).map({each: i for i, each in enumerate(classes.tolist())}).astype(float).fillna(-1)
        words = frame[split].map(lambda word: str(word).strip().lower()).astype(object).fillna("") if split else None
        roles = (labels >= 0).astype(float) if words is None else words.map(SPLITS)
        if words is not None and roles.isna().any():
            raise InputError(f"{words[roles.isna()].iloc[0]!r} in the column {split!r} is not train, validation, test or none")
        if ((labels < 0) & roles.isin((1, 2))).any():
            raise InputError("a vertex to train or validate on has no label")
        return rows.set_axis(range(rows.shape[1]), axis=1).assign(label=labels, split=roles.astype(float))

    return VertexValues(graph, agree(CALL, numbered)), classes


def complete(algorithm: Mapping[str, Any], result: Result, classes: np.ndarray | None) -> None:
    """Joins the columns of vectors, and replaces the numbers of classes by their labels. Local."""
    if algorithm["reads_earlier_rows"]:
        result.columns = {"vector": np.column_stack(list(result.columns.values()))}
    if algorithm["reads_vertex_table"]:
        if classes is None:
            words = result.report["labels"]["predicted"]
            classes = np.array(words, np.int64 if all(word.removeprefix("-").isdecimal() for word in words) else object)
        result.columns["predicted"] = classes[result.columns["predicted"]]
