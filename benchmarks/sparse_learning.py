#!/usr/bin/env python3
"""Writes synthetic rows of clicks, for the benchmarks `daily` and `training-hosts`."""

import argparse
from pathlib import Path

from peers.clicks import write_clicks
from runner.benchmark import Benchmark, Option, UsageError


def generate(options: argparse.Namespace) -> None:
    if options.directory.exists():
        raise UsageError(f"{options.directory} exists; name a new directory")
    options.directory.mkdir(parents=True)
    write_clicks(options.directory, options.seed, options.rows)


BENCHMARK = Benchmark(__doc__, {
    generate: "train and test, each as .svm, .csv and .vw",
}, "", [
    Option("directory", None, "for the rows", type=Path),
    Option("--seed", 1, "of the generated rows"),
    Option("--rows", 1_000_000, "generated for training; a tenth as many are for testing"),
])

if __name__ == "__main__":
    BENCHMARK.main()
