#!/usr/bin/env python3
"""Divides the tests that .ci/run cannot run every time into shares, and chooses one.

Prints the share as a regular expression for CTest, and names the other tests on standard error. A share fits into the budget on
two cores with an empty ccache, by the table of recorded times. Nothing that this machine measures affects the choice.
"""

from __future__ import annotations

import argparse
import functools
import json
import re
import subprocess
import sys
import textwrap
from dataclasses import dataclass, field
from pathlib import Path

from recorded_times import Time, compilations_in, read_times

CORES = 2  # of the machine on which the times were recorded
SLOTS = 2 * CORES  # what scripts/test.sh lets CTest fill there
UNRECORDED = Time(60, 60)


@dataclass
class Test:
    name: str
    seconds: float
    """Of the whole machine: less than its elapsed time if others run beside it."""
    compilations: dict[str, float]
    """The same for each target that it needs."""


@dataclass
class Share:
    tests: list[Test] = field(default_factory=list)

    def seconds(self, *further: Test) -> float:
        tests = [*self.tests, *further]
        compilations = {name: seconds for test in tests for name, seconds in test.compilations.items()}
        return sum(test.seconds for test in tests) + sum(compilations.values())


def divide(tests: list[Test], budget: float) -> list[Share]:
    """The fewest shares that it finds, about equally long. Each test must fit into the budget by itself."""
    longest_first = sorted(tests, key=lambda test: (-Share().seconds(test), test.name))
    for count in range(1, len(tests) + 1):
        shares = [Share() for _ in range(count)]
        for test in longest_first:
            with_room = [share for share in shares if share.seconds(test) <= budget]
            if not with_room:
                break
            # Where it adds the least to compile, and among those to the shortest.
            costs = [(round(share.seconds(test) - share.seconds(), 3), share.seconds()) for share in with_room]
            with_room[costs.index(min(costs))].tests.append(test)
        else:
            return shares
    return []


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


@functools.cache
def compilations_of(build: Path, targets: str) -> set[str]:
    return compilations_in(output_of("ninja", "-C", build, "-t", "inputs", *targets.split(","))) if targets else set()


def read_tests(build: Path, selection: list[str], times: dict[str, Time]) -> list[Test]:
    tests = []
    for entry in json.loads(output_of("ctest", "--test-dir", build, "--show-only=json-v1", *selection))["tests"]:
        properties = {item["name"]: item["value"] for item in entry["properties"]}
        environment = dict(setting.split("=", 1) for setting in properties["ENVIRONMENT"])
        slots = SLOTS if properties.get("RUN_SERIAL") else min(SLOTS, properties.get("PROCESSORS", 1))
        time = times.get(entry["name"], UNRECORDED)
        needed = compilations_of(build, environment["SUPERSTEP_TEST_TARGETS"])
        tests.append(Test(entry["name"], max(time.elapsed * slots / SLOTS, time.processor / CORES),
                          {name: times.get(name, UNRECORDED).processor / CORES for name in needed}))
    return tests


def without(tests: list[Test], done: list[Test]) -> list[Test]:
    """What remains to run and to compile after `done`."""
    names = {test.name for test in done}
    compiled = {name for test in done for name in test.compilations}
    return [Test(test.name, test.seconds, {name: seconds for name, seconds in test.compilations.items() if name not in compiled})
            for test in tests if test.name not in names]


def name_tests(heading: str, tests: list[Test]) -> None:
    names = " ".join(sorted(test.name for test in tests))
    print(textwrap.fill(f"== {heading}: {names}", 130, subsequent_indent="   "), file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, required=True, help="a configured build directory")
    parser.add_argument("--times", type=Path, required=True, help="its table in tests/times/")
    parser.add_argument("--budget", type=int, required=True, help="seconds")
    parser.add_argument("--turn", type=int, required=True, help="consecutive numbers choose each share in turn")
    parser.add_argument("--after", metavar="LABEL", help="the tests that every run has, whose programs are built already")
    parser.add_argument("selection", nargs="*", help="options of CTest that select the tests")
    options = parser.parse_args()

    times = read_times(options.times)
    tests = read_tests(options.build, options.selection, times)
    if options.after:
        tests = without(tests, read_tests(options.build, ["-L", f"^{options.after}$"], times))
    too_long = [test for test in tests if Share().seconds(test) > options.budget]
    if too_long:
        name_tests("left to scripts/test_all.sh, as each takes too long to build and run", too_long)
    shares = divide([test for test in tests if test not in too_long], options.budget)
    if not shares:
        sys.exit("rotation.py: no test fits into the budget")

    chosen = shares[options.turn % len(shares)]
    for number, share in enumerate(shares, start=1):
        verb = "running" if share is chosen else "left out"
        name_tests(f"{verb}: share {number} of {len(shares)}, about {share.seconds():.0f} s", share.tests)
    print("^(" + "|".join(re.escape(test.name) for test in chosen.tests) + ")$")


if __name__ == "__main__":
    main()
