#!/usr/bin/env python3
"""Draws the table "Comparison with other libraries" of docs/reference/performance.md, on 2 ranks, as docs/reference/peers.svg."""

import re
from pathlib import Path

from figures import pyplot

REFERENCE = Path(__file__).resolve().parents[2] / "docs/reference"
STYLES = (("o", "#0072b2"), ("s", "#e69f00"), ("^", "#009e73"), ("D", "#cc79a7"))


def main() -> None:
    section = (REFERENCE / "performance.md").read_text(encoding="utf-8").partition("## Comparison with other libraries")[2]
    table = re.findall(r"(?:^\|.*\n)+", section, re.MULTILINE)[0]
    header, _, *rows = ([cell.strip(" `") for cell in line.strip("|").split("|")] for line in table.splitlines())
    pyplot.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "peers"})
    figure, axes = pyplot.subplots(figsize=(7, 3.2))
    names = [f"{row[0]} ({row[1]})" for row in rows]
    for column, (marker, colour) in enumerate(STYLES, 2):
        axes.plot([float(row[column].split("/")[0]) for row in rows], names, marker, color=colour, label=header[column])
    axes.axvline(1, color="black", linewidth=1)
    axes.set_xlim(left=0)
    axes.set_xlabel("Superstep's time over the other library's: left of the line is faster")
    axes.invert_yaxis()
    axes.grid(axis="y", alpha=0.3)
    axes.legend(ncol=len(STYLES), loc="lower center", bbox_to_anchor=(0.5, 1), frameon=False)
    figure.savefig(REFERENCE / "peers.svg", bbox_inches="tight", metadata={"Date": None})


if __name__ == "__main__":
    main()
