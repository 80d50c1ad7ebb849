#!/usr/bin/env python3
"""Plots of all-reduce measurements: python3 scripts/plots/allreduce.py --results DIR

Reads what a batch job leaves (job-RANKS.json), or any JSON of ringbench under such a name, and writes PNG and SVG files
beside them:

  job-RANKS-time, job-RANKS-busbw   time and bus bandwidth against size

Needs matplotlib (Debian: python3-matplotlib).
"""

import argparse
import json
import sys
from pathlib import Path

from figures import pyplot, save

MAIN = {"automatic": "#d62728", "chunked_ring": "#1f77b4", "naive_ring": "#7f7f7f", "mpi": "#000000"}
OTHERS = ["#2ca02c", "#9467bd", "#8c564b", "#e377c2", "#bcbd22", "#17becf", "#ff7f0e", "#aec7e8", "#98df8a"]


def read_runs(directory):
    """{ranks: {algorithm: [rows by size]}}"""
    runs = {}
    for path in directory.glob("job-*.json"):
        document = json.loads(path.read_text())
        curves = {}
        for row in document["results"]:
            curves.setdefault(row["algorithm"], []).append(row)
        runs[document["topology"]["ranks"]] = curves
    return dict(sorted(runs.items()))


def style_of(name, names):
    """The few that matter stand out; MPI's forced algorithms are dotted."""
    if name in MAIN:
        return {"color": MAIN[name], "linewidth": 2.2, "zorder": 3}
    others = [one for one in names if one not in MAIN]
    line = ":" if name.startswith("mpi_") else "-"
    return {"color": OTHERS[others.index(name) % len(OTHERS)], "linewidth": 1.1, "linestyle": line}


def size_axis(axes):
    axes.set_xscale("log", base=2)
    axes.set_xlabel("bytes")
    ticks = [8 << (3 * i) for i in range(9)]
    axes.set_xticks(ticks, [f"{t}" if t < 1024 else f"{t >> 10}K" if t < 1 << 20 else f"{t >> 20}M" for t in ticks])
    axes.grid(True, which="major", alpha=0.3)
    axes.legend(fontsize="small", loc="center left", bbox_to_anchor=(1.01, 0.5))


def plot_sizes(directory, ranks, curves):
    for quantity, label, scale, name in (("seconds_median", "seconds (median)", 1, "time"),
                                         ("busbw", "bus bandwidth, GB/s", 1e-9, "busbw")):
        figure, axes = pyplot.subplots(figsize=(8, 5))
        for algorithm, rows in curves.items():
            axes.plot([row["bytes"] for row in rows], [row[quantity] * scale for row in rows], label=algorithm,
                      **style_of(algorithm, list(curves)))
        if name == "time":
            axes.set_yscale("log")
        axes.set_ylabel(label)
        axes.set_title(f"All-reduce, {ranks} ranks")
        size_axis(axes)
        save(figure, directory, f"job-{ranks}-{name}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--results", type=Path, default=Path("results/allreduce"), help="directory with the JSON files")
    options = parser.parse_args()
    pyplot.rcParams["svg.fonttype"] = "none"  # text stays text: a fifth of the bytes
    pyplot.rcParams["svg.hashsalt"] = "superstep"
    runs = read_runs(options.results)
    if not runs:
        sys.exit(f"allreduce.py: {options.results}: no job-*.json")
    for ranks, curves in runs.items():
        plot_sizes(options.results, ranks, curves)


if __name__ == "__main__":
    main()
