#!/usr/bin/env python3
"""Updates a table of tests/times/ from the last run of scripts/test.sh in a build directory.

    scripts/lib/recorded_times.py [--compilation] BUILD_DIRECTORY TABLE

A line of a table has elapsed seconds, processor seconds and the name of a test, or `compile:TARGET` for the sources of a target.
"""

import argparse
import re
from collections import Counter
from pathlib import Path
from typing import NamedTuple


class Time(NamedTuple):
    elapsed: int
    processor: int


def read_times(table: Path) -> dict[str, Time]:
    rows = (line.split() for line in table.read_text().splitlines())
    return {name: Time(int(elapsed), int(processor)) for elapsed, processor, name in rows}


def compilations_in(paths: str) -> set[str]:
    """The table's names for the targets whose objects these lines name."""
    return {f"compile:{target}" for target in re.findall(r"(?m)CMakeFiles/([^/\n]+)\.dir/.*\.(?:o|gch)$", paths)}


def compilation_times(build: Path) -> dict[str, Time]:
    longest: Counter[str] = Counter()  # the shorter times of an object are those of ccache
    for line in (build / ".ninja_log").read_text().splitlines()[1:]:
        start, end, _, output, _ = line.split("\t")
        longest[output] = max(longest[output], round((int(end) - int(start)) / 1000))
    totals: Counter[str] = Counter()
    for output, seconds in longest.items():
        for name in compilations_in(output):
            totals[name] += seconds
    return {name: Time(seconds, seconds) for name, seconds in totals.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--compilation", action="store_true", help="also the compiler's times; for a build with an empty ccache")
    parser.add_argument("build", type=Path)
    parser.add_argument("table", type=Path)
    options = parser.parse_args()
    times = read_times(options.table) | read_times(options.build / "test_times.txt")
    if options.compilation:
        times |= compilation_times(options.build)
    options.table.write_text("".join(f"{time.elapsed} {time.processor} {name}\n" for name, time in sorted(times.items())))


if __name__ == "__main__":
    main()
