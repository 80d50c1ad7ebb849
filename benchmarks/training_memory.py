"""The memory of pstrain: its limit, its estimate, and how its costs grow. Sizes are in MiB, of all ranks together. Needs NumPy.

A run must keep its limit, and give the unlimited parameters or exit code 2 with a limit that then works. An unlimited peak must
not exceed its estimate, and must reach 0.4 of it.
"""

from __future__ import annotations

import argparse
import dataclasses
import filecmp
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from runner.benchmark import Benchmark, Option
from runner.launch import RunFailed, on_ranks, program, run, started
from runner.tables import print_head, print_row

MIB = 2**20
# Stands for each rank. It outlasts the signal with which a launcher ends a job that was refused.
METER = """import json, os, resource, signal, subprocess, sys
rank = subprocess.Popen(sys.argv[2:], close_fds=False)
signal.signal(signal.SIGTERM, lambda *_: rank.terminate())
code = rank.wait()
used = resource.getrusage(resource.RUSAGE_CHILDREN)
with open(f"{sys.argv[1]}/{os.getpid()}", "w") as file: json.dump([used.ru_maxrss / 1024, used.ru_utime + used.ru_stime], file)
sys.exit(code)"""
# By the generated data that suit a model: a large batch, and a large model.
GENERATED = {
    "images": {"batch": "--data synthetic:images,rows=64,test=8,size=64 --batch 400 --gradients 1 --loss-sample 0",
               "model": "--data synthetic:images,rows=8,test=2,size=280 --batch 4 --gradients 2 --loss-sample 0"},
    "sequences": {"batch": "--data synthetic:sequences,rows=8,test=2,length=32 --width 32 --batch 5000 --layers 1 --gradients 1 --loss-sample 0",
                  "model": "--data synthetic:sequences,rows=8,test=2,length=4 --width 1024 --batch 4 --gradients 2 --loss-sample 0"},
}
# By model and table: what lets a job end within a minute, with a peak above 600 MB.
OPTIONS = {
    ("fm", "numbers"): "--epochs 1 --factors 2", ("fm", "names"): "--epochs 1 --factors 16",
    ("mlp", "numbers"): "--gradients 50 --hidden 16 --precision double", ("mlp", "names"): "--gradients 5 --hidden 48 --ignore c0",
}


@dataclasses.dataclass
class Run:
    peak: float
    cpu: float
    metrics: dict[str, Any] | None  # None after a refusal
    named_limit: int | None


def pstrain(options: argparse.Namespace, ranks: int, words: str, limit: int | None = None) -> Run:
    """Only a job with a limit may be refused."""
    file = options.work / "metrics.json"
    file.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(dir=options.work) as folder:
        command = [*(on_ranks(options, ranks) if ranks > 1 else []), sys.executable, "-S", "-c", METER, folder, program(options, "pstrain"),
                   *words.split(), "--quiet", "--metrics", file, "--memory-limit", f"{limit}M" if limit else "off"]
        with started(command, stderr=subprocess.PIPE, cwd=options.work) as process:
            errors = process.communicate(timeout=options.limit)[1]
        peak, cpu = np.sum([json.loads(costs.read_text(encoding="ascii")) for costs in Path(folder).iterdir()], axis=0)
    if process.returncode == 0:
        return Run(peak, cpu, json.loads(file.read_text(encoding="utf-8")), None)
    named = re.search(r"--memory-limit (\d+)([MG])\b(?! is)", errors)
    if process.returncode != 2 or not limit or not named:
        raise RunFailed(f"`pstrain {words}` ended with exit code {process.returncode}: {errors}")
    return Run(peak, cpu, None, int(named[1]) * (1024 if named[2] == "G" else 1))


def listed_in_help(options: argparse.Namespace, heading: str) -> list[str]:
    section = run(options, [program(options, "pstrain"), "--help"]).stdout.split(f"\n{heading}")[1].split("\n\n")[0]
    return [name for name in re.findall(r"^  (\w+) ", section, re.MULTILINE) if re.search(options.only, name)]


def write_table(path: Path, rows: int, values: Sequence[int], prefix: str = "", classes: int = 2, seed: int = 1) -> None:
    """Column c has so many `values`, behind the prefix. The label follows the last two."""
    def text_of(numbers: np.ndarray, most: int, before: str) -> np.ndarray:
        digits = numbers[:, None] // 10 ** np.arange(len(str(most - 1)) - 1, -1, -1) % 10 + ord("0")
        return np.hstack([np.tile(np.frombuffer(before.encode(), np.uint8), (len(numbers), 1)), digits.astype(np.uint8)])

    random = np.random.default_rng(seed)
    with path.open("wb") as file:
        file.write(",".join(["label", *(f"c{c}" for c in range(len(values)))]).encode())
        for first in range(0, rows, 50_000):
            columns = [random.integers(most, size=min(50_000, rows - first)) for most in values]
            labels = (columns[-1] + columns[-2] + random.integers(8, size=len(columns[0]))) // 12
            labels += np.arange(len(labels)) * (classes > 2)
            cells = [text_of(column, most, "," + prefix) for column, most in zip(columns, values, strict=True)]
            file.write(np.hstack([text_of(labels % classes, classes, "\n"), *cells]).tobytes())
        file.write(b"\n")


def jobs_of(options: argparse.Namespace, model: str) -> dict[str, str]:
    """By the kind of data. Models that read tables get one of dense numbers and one of categories with names."""
    example = re.findall(r"synthetic:(\w+),", run(options, [program(options, "pstrain"), model, "--help"]).stdout)[0]
    if example in GENERATED and (model, "names") not in OPTIONS:
        return {kind: f"{model} {words}" for kind, words in GENERATED[example].items()}
    tables = {"numbers": (800_000, [10] * 100, ""), "names": (1_500_000, [1_000_000, *[40_000] * 7, *[10] * 8], "user-")}
    for kind, (rows, values, prefix) in tables.items():
        if not (options.work / f"{kind}.csv").exists():
            write_table(options.work / f"{kind}.csv", rows, values, prefix)
    return {kind: f"{model} --data {kind}.csv {OPTIONS.get((model, kind), '')}" for kind in tables}


@dataclasses.dataclass
class Sweep:
    options: argparse.Namespace
    runs: int = 0
    refusals: int = 0
    ratios: list[float] = dataclasses.field(default_factory=list)
    faults: int = 0

    def note(self, fault: str) -> None:
        print(f"fault: {fault}", file=sys.stderr, flush=True)
        self.faults += 1

    def unlimited(self, ranks: int, job: str) -> Run:
        found = pstrain(self.options, ranks, job)
        self.ratios.append(found.peak * MIB / (found.metrics or {})["estimated_peak_bytes"])
        if not 0.4 <= self.ratios[-1] <= 1:
            self.note(f"{job} on {ranks}: the peak is {self.ratios[-1]:.2f} of the estimate")
        return found

    def limited(self, ranks: int, job: str, limit: int, is_right: Callable[[dict[str, Any]], bool], checked: set[int]) -> str:
        """`checked`: the limits that refusals of this job have named."""
        def within(most: int) -> Run:
            found = pstrain(self.options, ranks, job, most)
            if found.peak > most or (found.metrics and not is_right(found.metrics)):
                self.note(f"{job} on {ranks}: {found.peak:.0f} of {most}, or another result")
            return found

        first = within(limit)
        self.runs += 1
        if not first.named_limit:
            return f"{first.peak:.0f} of {limit}"
        self.refusals += 1
        if not any(known <= first.named_limit for known in checked) and within(first.named_limit).named_limit:
            self.note(f"{job} on {ranks}: refused again under {first.named_limit}")
        checked.add(first.named_limit)
        return f"refused; {first.named_limit}"

    def row(self, ranks: int, job: str) -> list[str]:
        whole = self.unlimited(ranks, f"{job} --output m.h5")
        wanted, checked = (whole.metrics or {})["parameters_crc32"], set[int]()
        cells = [self.limited(ranks, f"{job} --output m.h5", int(whole.peak / share), lambda found: found["parameters_crc32"] == wanted, checked)
                 for share in (2, 4)]
        data = re.findall(r"--data \S+", job)[0]
        pstrain(self.options, ranks, f"--predict m.h5 {data} --output wanted.txt")
        cells.append(self.limited(ranks, f"--predict m.h5 {data} --output found.txt", int(whole.peak / 4),
                                  lambda _: filecmp.cmp(self.options.work / "wanted.txt", self.options.work / "found.txt", False), set()))
        return [f"{whole.cpu:.0f}", f"{whole.peak:.0f}", f"{self.ratios[-1]:.2f}", *cells]

    def conclude(self) -> int:
        print(f"\n{self.refusals} of {self.runs} limited runs were refused. Peaks are {min(self.ratios):.2f} to {max(self.ratios):.2f} of "
              f"their estimates. Faults: {self.faults}.")
        return 1 if self.faults else 0


def limits(options: argparse.Namespace) -> int:
    sweep = Sweep(options)
    print_head("model", "data", "ranks", "processor seconds", "peak", "peak / estimate", "at 1/2", "at 1/4", "`--predict` at 1/4")
    for model in listed_in_help(options, "Models"):
        for kind, job in jobs_of(options, model).items():
            for ranks in options.ranks:
                print_row(f"`{model}`", kind, ranks, *sweep.row(ranks, f"{job} --workers {ranks}"))
    return sweep.conclude()


def strategies(options: argparse.Namespace) -> int:
    sweep = Sweep(options)
    print_head("strategy", "ranks", "peak", "peak / estimate")
    for strategy in listed_in_help(options, "Strategies"):
        for ranks in options.ranks:
            found = sweep.unlimited(ranks, "mlp --data synthetic:softmax,rows=8,test=4,features=4000 --hidden 3000 --batch 2 --gradients 3 "
                                           f"--workers 2 --learning-rate 1e-4 --output m.h5 --strategy {strategy} {options.more}")
            print_row(f"`{strategy}`", ranks, f"{found.peak:.0f}", f"{sweep.ratios[-1]:.2f}")
    return sweep.conclude()


def growth(options: argparse.Namespace) -> int:
    def table(rows: int, values: Sequence[int], prefix: str = "", classes: int = 2, name: str = "t.csv") -> str:
        write_table(options.work / name, rows, values, prefix, classes)
        return f"--data {name} --epochs 1 --output m.h5"

    def parts(count: int) -> str:
        (options.work / f"parts{count}").mkdir()
        for part in range(count):
            table(20, [10] * 4, name=f"parts{count}/{part}.csv")
        return f"logistic --data parts{count} --epochs 1"

    def listing(option: str, count: int) -> str:
        (options.work / "list.toml").write_text(f'{option} = "{",".join(f"c{c}" for c in range(count))}"', encoding="ascii")
        return "--config list.toml"

    def after(first: str, job: str) -> str:
        pstrain(options, 1, first)
        return job

    cases: dict[str, Callable[[int], str]] = {
        "rows": lambda k: f"logistic {table(100_000 * k, [10] * 10)}",
        "columns of numbers": lambda k: f"logistic {table(50, [10] * 4000 * k)}",
        "columns of categories": lambda k: f"logistic {table(50, [3] * 4000 * k, 'v')}",
        "parts": lambda k: parts(500 * k),
        "classes": lambda k: f"softmax {table(10_000, [10] * 2, classes=1000 * k)}",
        "categories": lambda k: f"logistic {table(50_000 * k, [6000 * k] * 4, 'v')}",
        "`--ignore`": lambda k: f"logistic {table(50, [10] * (4000 * k + 2))} {listing('ignore', 4000 * k)}",
        "`--categories`": lambda k: f"logistic {table(50, [3] * 4000 * k)} {listing('categories', 4000 * k)}",
        "`--hidden`": lambda k: f"mlp {table(50, [10] * 2)} --l2 0.01 --hidden {','.join(['2'] * 1000 * k)}",
        "columns with `--from`": lambda k: after(f"logistic {table(50, [3] * (4000 * k), 'v')} {listing('ignore', 2000 * k)}",
                                                 "--from m.h5 --data t.csv --epochs 1 --config list.toml"),
        "`--carry`": lambda k: after(f"logistic {table(50, [10] * 4000 * k)}",
                                     f"--predict m.h5 --data t.csv --output p.csv {listing('carry', 4000 * k)}"),
    }
    print_head("ten times the", "processor seconds", "times", "peak", "times")
    has_fault = False
    for name, job_of in cases.items():
        if not re.search(options.only, name):
            continue
        small, large = (pstrain(options, 1, job_of(k)) for k in (1, 10))
        has_fault |= large.cpu > 15 * small.cpu or large.peak > 11 * small.peak
        print_row(name, f"{large.cpu:.1f}", f"{large.cpu / small.cpu:.1f}", f"{large.peak:.0f}", f"{large.peak / small.peak:.1f}")
    return int(has_fault)


BENCHMARK = Benchmark(__doc__, {
    limits: "every model without a limit, and at a half and a quarter of that peak",
    strategies: "the estimate of every strategy, on a dense model of 12 million parameters",
    growth: "ten times each size of the input costs at most 15 times the processor time and 11 times the memory",
}, "pstrain", [
    Option("--ranks", [1, 2], "numbers of ranks", type=int, nargs="+"),
    Option("--only", "", "a regular expression for the models, strategies or sizes"),
    Option("--more", "", "further options of pstrain, for the study `strategies`"),
])
