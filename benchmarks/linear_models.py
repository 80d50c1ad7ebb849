#!/usr/bin/env python3
"""Linear models with default options, against scikit-learn."""

import argparse
from functools import partial

import numpy as np
from runner.benchmark import ROUNDS, Benchmark, Option
from runner.rounds import medians, seconds_of
from runner.tables import print_head, print_row


def dense(options: argparse.Namespace) -> None:
    from sklearn import linear_model
    from superstep import learn

    random = np.random.default_rng(options.seed)
    X = random.normal(size=(200_000, 100))
    scores = X @ random.normal(0, 0.2, (100, 10)) + random.gumbel(size=(len(X), 10))
    print_head("model", "seconds", "scikit-learn", "ratio", "score", "scikit-learn")
    for own, theirs, y in ((learn.Ridge(), linear_model.Ridge(), scores[:, 0]),
                           (learn.SoftmaxRegression(), linear_model.LogisticRegression(), scores.argmax(axis=1))):
        seconds = medians(options.rounds, [partial(seconds_of, partial(each.fit, X, y)) for each in (own, theirs)])
        print_row(type(own).__name__, *(f"{value:.2f}" for value in (*seconds, seconds[0] / seconds[1])),
                  *(f"{each.score(X, y):.4f}" for each in (own, theirs)))


BENCHMARK = Benchmark(__doc__, {
    dense: "the time of the estimators on 200,000 rows of 100 features",
}, "superstep_python", [Option("--seed", 1000, "of the rows"), ROUNDS])

if __name__ == "__main__":
    BENCHMARK.main()
