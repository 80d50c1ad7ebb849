"""The table of benchmarks/results/training.md from the metrics that benchmarks/run_training.sh leaves: PROBLEM-STRATEGY.json."""

import argparse
import json
from pathlib import Path

from engine_runs import markdown_table

# Seconds only for the network, which takes longest.
HEADINGS = {"a9a": "a9a: accuracy", "agaricus": "agaricus: accuracy", "softmax": "softmax: accuracy",
            "cnn": "cnn: accuracy (s)"}


def cell(path, problem):
    metrics = json.loads(path.read_text(encoding="utf-8"))
    seconds = f" ({metrics['train_seconds']:.0f})" if problem == "cnn" else ""
    return f"{metrics['test_accuracy']:.4f}{seconds}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", type=Path)
    parser.add_argument("--problems", nargs="+", required=True, choices=HEADINGS)
    parser.add_argument("--strategies", nargs="+", required=True)
    options = parser.parse_args()
    print(markdown_table(["strategy", *map(HEADINGS.get, options.problems)], [
        [strategy, *(cell(options.results / f"{problem}-{strategy}.json", problem) for problem in options.problems)]
        for strategy in options.strategies]))


if __name__ == "__main__":
    main()
