"""Alternating runs. The speed of a shared machine drifts, so each round runs every competitor once."""

import time
from collections.abc import Callable, Sequence
from statistics import median
from typing import Any

Run = Callable[[], Any]


def alternate(rounds: int, runs: Sequence[Run], once_if: Callable[[Any], bool] = lambda _: False) -> list[list[Any]]:
    """For each run, its results in all rounds. A run whose first result satisfies `once_if` is not repeated."""
    results: list[list[Any]] = [[] for _ in runs]
    for _ in range(rounds):
        for run, earlier in zip(runs, results):
            if not (earlier and once_if(earlier[0])):
                earlier.append(run())
    return results


def median_of(results: Sequence[Any]) -> Any:
    """The median of numbers. For metrics: the first round's, with each number that varies replaced by its median."""
    first = results[0]
    if isinstance(first, dict):
        return {key: median_of([result[key] for result in results if key in result]) for key in first}
    if all(isinstance(result, (int, float)) for result in results) and len(set(results)) > 1:
        return median(results)
    return first


def medians(rounds: int, runs: Sequence[Run]) -> list[Any]:
    """For each run, the median of its results in alternating runs."""
    return [median_of(results) for results in alternate(rounds, runs)]


def seconds_of(run: Run, clock: Callable[[], float] = time.perf_counter) -> float:
    start = clock()
    _result = run()  # freeing it is not timed
    return clock() - start
