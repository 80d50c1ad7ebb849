#!/usr/bin/env python3
"""Plots of the simulated studies: python3 scripts/plots/simulated.py DIR

DIR is what benchmarks/scaling/simulated.sh --results has filled. For each of its tables allreduce, nodes, textbook, graphs
and training this writes NAME.png and NAME.svg there. Needs matplotlib (Debian: python3-matplotlib).
"""

import argparse
import csv
from pathlib import Path

from figures import pyplot, save

# By table: the column whose values get a panel each, that of the x axis, and those that are lines.
PLOTS = {
    "allreduce": ("bytes", "hosts", slice(2, -2), "ms"),
    "nodes": ("bytes", "hosts", slice(2, -2), "ms"),
    "textbook": ("bytes", "hosts", slice(2, -1), "s"),
    "graphs": ("scaling", "hosts", slice(3, -1), "ms"),
    "training": ("strategy", "workers", slice(3, 4), "gradients a second"),
}


def plot(path, panel, x, lines, unit):
    with open(path, encoding="utf-8", newline="") as file:
        rows = list(csv.DictReader(file))
    panels = list(dict.fromkeys(row[panel].strip("*") for row in rows))
    across = min(len(panels), 5)
    down = -(-len(panels) // across)
    figure, axes = pyplot.subplots(down, across, figsize=(3.6 * across, 3.4 * down), squeeze=False, layout="constrained")
    for title, axis in zip(panels, axes.flat):
        for column in list(rows[0])[lines]:
            points = [(float(row[x]), float(row[column])) for row in rows if row[panel].strip("*") == title and row[column][0] != ">"]
            axis.loglog([p[0] for p in points], [p[1] for p in points], marker="o", label=column)
        axis.set(title=title.strip("`"), xlabel=x, ylabel=unit)
    figure.legend(*axes[0][0].get_legend_handles_labels(), loc="center left", bbox_to_anchor=(1, 0.5))
    save(figure, path.parent, path.stem)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path)
    directory = parser.parse_args().directory
    found = [name for name in PLOTS if (directory / f"{name}.csv").is_file()]
    if not found:
        parser.error(f"{directory} has no table of benchmarks/scaling/simulated.sh --results")
    for name in found:
        plot(directory / f"{name}.csv", *PLOTS[name])


if __name__ == "__main__":
    main()
