#!/usr/bin/env python3
"""Training with default options on one host and on more, with one core each and links of 10 Gbit/s.

Each JOB is a command line of pstrain, such as 'logistic --data train.svm --test test.svm'. Times are those of training, as
medians of alternating runs.
"""

import argparse
import shlex
from collections.abc import Callable, Sequence
from functools import partial

from runner.benchmark import ROUNDS, Benchmark, Option
from runner.launch import metrics_of, program, virtual_hosts
from runner.rounds import medians
from runner.tables import print_head, print_row
from scaling.jobs import REPOSITORY

RATE = "10gbit"


def compare(options: argparse.Namespace, counts: Sequence[int], command: Callable[[int], list[object]]) -> None:
    """`command` gives the words before a job's for each of the `counts`."""
    print_head("job", "hosts", "seconds", "speed-up", "test loss", "test accuracy", "steps", "MB sent")
    for job in options.jobs:
        runs = [partial(metrics_of, options, [*command(count), *shlex.split(job), "--quiet"]) for count in counts]
        results = medians(options.rounds, runs)
        for count, found in zip(counts, results):
            seconds = found["train_seconds"]
            quality = ("" if found[key] is None else f"{found[key]:.4f}" for key in ("test_loss", "test_accuracy"))
            print_row(found["model"], count, f"{seconds:.3f}", f"{results[0]['train_seconds'] / seconds:.2f}", *quality,
                      found["gradients"] // found["workers"], f"{found['bytes_sent'] / 1e6:.1f}")


def virtual(options: argparse.Namespace) -> None:
    with virtual_hosts(RATE, 2) as launcher:
        compare(options, (1, 2), lambda hosts: [*launcher, "--hosts", hosts, program(options, "pstrain")])


def simulated(options: argparse.Namespace) -> None:
    compare(options, (1, 16), lambda hosts: [REPOSITORY / "scripts/simulate.sh", "--hosts", hosts, "--rate", RATE, "pstrain"])


BENCHMARK = Benchmark(__doc__, {
    virtual: "two virtual hosts; needs root",
    simulated: "16 simulated hosts",
}, "pstrain", [Option("jobs", None, "what to train", nargs="+", metavar="JOB"), ROUNDS])

if __name__ == "__main__":
    BENCHMARK.main()
