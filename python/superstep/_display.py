"""What a notebook shows of graphs and results: short tables, and drawings of small graphs as SVG."""

from __future__ import annotations

import colorsys
import html
from collections.abc import Hashable, Iterable, Sequence
from typing import Any

import numpy as np

MOST_DRAWN = 2000  # vertices; a layout takes time in proportion to their square
MOST_LABELLED = 60
SIDE, MARGIN = 560, 40


def escaped(value: Any) -> str:
    text = "" if value is None else f"{value:.6g}" if isinstance(value, float) else str(value)
    return html.escape("".join(c if c.isprintable() else "\ufffd" for c in text))


def table(caption: str, head: Sequence[str], rows: Iterable[Sequence[Any]]) -> str:
    lines = ["".join(f"<th>{escaped(name)}</th>" for name in head)]
    lines += ["".join(f"<td>{escaped(cell)}</td>" for cell in row) for row in rows]
    return f"<p>{escaped(caption)}</p><table>{''.join(f'<tr>{line}</tr>' for line in lines)}</table>"


class Drawing:
    """A picture of a graph. A notebook shows it; `svg` is its text."""

    def __init__(self, svg: str) -> None:
        self.svg = svg

    def _repr_svg_(self) -> str:
        return self.svg

    def __repr__(self) -> str:
        return "<Drawing; its attribute svg can be written to a file>"


def colours(values: Sequence[Any], are_groups: bool) -> list[str]:
    """A hue for each group, or from yellow to dark blue for numbers. None is grey."""
    known = list(dict.fromkeys(value for value in values if value is not None))
    if are_groups:
        shades = {value: (i * 0.381966 % 1, 0.5, 0.65) for i, value in enumerate(known)}  # the golden angle keeps hues apart
    else:
        low, high = min(known, default=0), max(known, default=0)
        shares = {value: (value - low) / (high - low or 1) for value in known}
        shades = {value: (0.14 + 0.52 * share, 0.72 - 0.47 * share, 0.75) for value, share in shares.items()}
    return ["#bbbbbb" if value is None else "#" + "".join(f"{round(255 * part):02x}" for part in colorsys.hls_to_rgb(*shades[value]))
            for value in values]


def draw(vertices: list[Hashable], edges: list[tuple[Hashable, Hashable]], directed: bool, values: dict[Any, Any], *,
         of_edges: bool, are_groups: bool) -> Drawing:
    """`values` are by vertex, or by edge; what has none is grey."""
    import networkx as nx  # type: ignore[import-untyped]

    skeleton = nx.empty_graph(vertices)
    skeleton.add_edges_from(edges)
    places = {vertex: MARGIN + (np.asarray(place) + 1) / 2 * (SIDE - 2 * MARGIN)
              for vertex, place in nx.spring_layout(skeleton, seed=1).items()}
    keys: list[Any] = edges if of_edges else vertices
    colour_of = dict(zip(keys, colours([values.get(key) for key in keys], are_groups)))
    radius = 8 if len(vertices) <= MOST_LABELLED else 4

    def title(name: str, key: Any) -> str:
        return f"<title>{name}{'' if values.get(key) is None else ': ' + escaped(values[key])}</title>"

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{SIDE}" height="{SIDE}" font-family="sans-serif" font-size="11">',
             (f'<marker id="superstep-arrow-{radius}" markerUnits="userSpaceOnUse" markerWidth="8" markerHeight="6" '
              f'refX="{radius + 8}" refY="3" orient="auto"><path d="M0 0L8 3L0 6z" fill="#888"/></marker>'),
             '<rect width="100%" height="100%" fill="white"/>']
    arrow = f' marker-end="url(#superstep-arrow-{radius})"' if directed else ""
    for u, v in edges:
        (x1, y1), (x2, y2) = places[u], places[v]
        way = f"M{x1:.1f} {y1:.1f}" + (f"L{x2:.1f} {y2:.1f}" if u != v else "c-25 -30 25 -30 0 0")
        stroke, width = (colour_of[u, v], 2.5) if of_edges else ("#bbbbbb", 1)
        parts.append(f'<path d="{way}" fill="none" stroke="{stroke}" stroke-width="{width}"{arrow}>'
                     f'{title(f"{escaped(u)}, {escaped(v)}", (u, v) if of_edges else None)}</path>')
    for vertex, (x, y) in places.items():
        fill = colour_of[vertex] if values and not of_edges else "#7f9fbf"
        parts.append(f'<circle cx="{x:.1f}" cy="{y:.1f}" r="{radius}" fill="{fill}" stroke="white">'
                     f"{title(escaped(vertex), None if of_edges else vertex)}</circle>")
        if len(vertices) <= MOST_LABELLED:
            parts.append(f'<text x="{x:.1f}" y="{y - radius - 3:.1f}" text-anchor="middle">{escaped(vertex)}</text>')
    return Drawing("\n".join([*parts, "</svg>"]))
