"""Runs every algorithm of pregel and graphlearn without a limit, and at a half and a quarter of that peak.

A run must keep its limit, and give the unlimited bytes or exit code 2 with a limit that then works. The unlimited peak must not
exceed the estimate of --dry-run, and must reach 0.4 of it from 300 MB on. Sizes are in MiB. Needs NumPy.
"""

from __future__ import annotations

import argparse
import dataclasses
import hashlib
import math
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
from runner.benchmark import Benchmark, Option
from runner.costs import costs
from runner.launch import RunFailed, program, run
from runner.tables import print_head, print_row

MIB = 2**20
PREFIXES = {"hub": "", "names": "https://example.org/pages/"}
# What an algorithm requires, or what lets it end within a minute.
OPTIONS = {
    "bfs": "--source {0}", "sssp": "--source {0}", "ppr": "--source {0} --iterations 3", "pagerank": "--iterations 3",
    "hits": "--iterations 2", "eigenvector": "--iterations 3", "katz": "--iterations 3 --alpha 1e-4", "cdlp": "--iterations 3",
    "bc": "--samples 8", "edge-bc": "--samples 8", "closeness": "--sources {sources}", "harmonic": "--sources {sources}",
    "diameter": "--variant lower-bound", "ising": "--iterations 1 --serialisable", "embed": "--walks 1 --walk-length 4 --dimensions 16",
    "classify": "--vertices {vertices} --epochs 2",
}


def digits_of(numbers: np.ndarray) -> np.ndarray:
    """A row for each number, with zero bytes in place of leading zeros."""
    heads = numbers[:, None].astype(np.uint32) // 10 ** np.arange(8, -1, -1, dtype=np.uint32)
    digits = (heads % 10 + ord("0")).astype(np.uint8)
    digits[:, :-1] *= heads[:, :-1] != 0
    return digits


def lines_of(*cells: str | np.ndarray) -> bytes:
    rows = next(len(cell) for cell in cells if not isinstance(cell, str))
    text = np.hstack([np.tile(np.frombuffer(cell.encode(), np.uint8), (rows, 1)) if isinstance(cell, str) else digits_of(cell)
                      for cell in cells])
    return bytes(text[text != 0])


class Graphs:
    """Acyclic graphs with `degree` edges for each vertex. In `hub`, vertex 0 is joined to half of the others."""

    def __init__(self, folder: Path, degree: int, seed: int) -> None:
        self.folder, self.degree, self.seed, self.lock = folder, degree, seed, threading.Lock()

    def write(self, kind: str, vertices: int, folder: Path) -> None:
        prefix, random = PREFIXES[kind], np.random.default_rng(self.seed)
        with (folder / "edges.csv").open("wb") as edges, (folder / "vertices.csv").open("wb") as listed:
            edges.write(b"source,target\n")
            listed.write(b"id,label,x,y\n")
            at_a_time = 600_000 // self.degree // 2 * 2
            for first in range(0, vertices, at_a_time):
                ids = np.arange(first, min(vertices, first + at_a_time))
                ends = np.sort([np.tile(ids, self.degree), random.integers(vertices, size=self.degree * len(ids))], axis=0)
                if kind == "hub":
                    ends[:, :len(ids):2] = [0 * ids[::2], ids[::2]]
                ends = ends[:, ends[0] != ends[1]]
                edges.write(lines_of(prefix, ends[0], "," + prefix, ends[1], "\n"))
                listed.write(lines_of(prefix, ids, ",class", ids % 3, ",", ids % 7, ",", ids % 11, "\n"))
        (folder / "sources.txt").write_text("".join(f"{prefix}{v}\n" for v in range(64)), encoding="ascii")

    def words(self, kind: str, size: int, algorithm: str) -> list[str]:
        """The options of a job. Each size has 1.41 times the vertices of the one before."""
        folder = self.folder / f"{kind}-{size}-{self.degree}-{self.seed}"
        with self.lock:
            if not (folder / "sources.txt").exists():
                folder.mkdir(parents=True, exist_ok=True)
                self.write(kind, round(750_000 / self.degree * 2 ** (size / 2)), folder)
        own = OPTIONS.get(algorithm, "").format(PREFIXES[kind] + "0", sources=folder / "sources.txt", vertices=folder / "vertices.csv")
        return [algorithm, *own.split(), "--graph", str(folder / "edges.csv")]


@dataclasses.dataclass
class Run:
    peak: float
    seconds: float
    result: bytes | None  # a checksum; None after a refusal
    named_limit: int | None


@dataclasses.dataclass
class Case:
    """An algorithm on one graph and number of threads."""
    options: argparse.Namespace
    command: list[object]
    output: Path
    faults: list[str] = dataclasses.field(default_factory=list)
    refusals: int = 0

    def run(self, limit: int | None) -> Run:
        words = [*self.command, "--output", self.output, "--memory-limit", f"{limit}M" if limit else "off"]
        cost = costs(self.options, words, allowed_codes=(0, 2) if limit else (0,))
        peak = cost["mb"] * 1e6 / MIB
        if limit and peak > limit:
            self.faults.append(f"{peak:.0f} under {limit}")
        if cost["code"] == 2:
            named = re.search(r"--memory-limit (\d+)([MG])", cost["messages"])
            if not named:
                raise RunFailed(f"{words}: no limit is named: {cost['messages']}")
            return Run(peak, cost["seconds"], None, int(named[1]) * (1024 if named[2] == "G" else 1))
        with self.output.open("rb") as result:
            checksum = hashlib.sha1()
            while block := result.read(MIB):
                checksum.update(block)
        self.output.unlink()
        return Run(peak, cost["seconds"], checksum.digest(), None)

    def estimate(self) -> float:
        if "--serialisable" in self.command:  # --dry-run refuses modes without barriers
            return math.nan
        text = run(self.options, [*self.command, "--output", self.output, "--dry-run"]).stdout
        number, unit = re.findall(r"at most ([\d.]+) (MB|GB)", text)[0]
        return float(number) * (1e6 if unit == "MB" else 1e9) / MIB

    def limited(self, limit: int, unlimited: Run, tried: dict[int, Run]) -> str:
        ended = self.run(limit)
        text = f"{ended.peak:.0f} of {limit}"
        if ended.named_limit:
            self.refusals += 1
            limit = ended.named_limit
            if limit not in tried:
                tried[limit] = self.run(limit)
            ended = tried[limit]
            text = f"refused; {ended.peak:.0f} of {limit}"
        if ended.result != unlimited.result:
            self.faults.append(f"{'other bytes' if ended.result else 'refused again'} under {limit}")
        return text


def cases_of(options: argparse.Namespace, graphs: Graphs, name: str, algorithm: str, kind: str) -> list[tuple[Case, float]]:
    """Prints a row for each number of threads. Returns the cases with their peaks over their estimates."""
    def case_of(size: int, threads: int) -> Case:
        command = [program(options, name), *graphs.words(kind, size, algorithm), "--threads", threads]
        return Case(options, command, options.work / f"{algorithm}-{kind}.csv")

    process = 35  # what does not grow with the graph
    size, first = 0, case_of(0, options.threads[0]).run(None)
    while first.peak < options.peak:
        size += math.ceil(2 * math.log2((options.peak - process) / (first.peak - process)))
        first = case_of(size, options.threads[0]).run(None)
    done = []
    for threads in options.threads:
        case = case_of(size, threads)
        unlimited = first if threads == options.threads[0] else case.run(None)
        ratio = unlimited.peak / case.estimate()
        if ratio > 1 or (ratio < 0.4 and unlimited.peak * MIB > 300e6):
            case.faults.append("estimate")
        tried: dict[int, Run] = {}
        cells = [case.limited(int(unlimited.peak / share), unlimited, tried) for share in options.shares]
        print_row(f"`{algorithm}`", kind, size, threads, f"{unlimited.seconds:.0f}", f"{unlimited.peak:.0f}", f"{ratio:.2f}", *cells,
                  "; ".join(case.faults))
        done.append((case, ratio))
    return done


def algorithms_of(options: argparse.Namespace, name: str) -> list[str]:
    refusal = subprocess.run([program(options, name), "none", "--generate", "chain:n=2"], capture_output=True, text=True, check=False)
    return [known for known in re.findall(r"known: (.*)", refusal.stderr)[0].split(", ") if re.search(options.only, known)]


def measure(options: argparse.Namespace) -> int:
    graphs = Graphs(options.graphs or options.work, options.degree, options.seed)
    jobs = [(name, algorithm, kind) for name in ("pregel", "graphlearn") for algorithm in algorithms_of(options, name)
            for kind in options.kinds]
    print_head("algorithm", "graph", "size", "threads", "seconds", "peak", "peak / estimate",
               *(f"at 1/{share}" for share in options.shares), "faults")
    with ThreadPoolExecutor(options.jobs) as pool:
        done = [case for cases in pool.map(lambda job: cases_of(options, graphs, *job), jobs) for case in cases]
    ratios, faulty = [ratio for _, ratio in done if not math.isnan(ratio)], sum(bool(case.faults) for case, _ in done)
    print(f"\n{sum(case.refusals for case, _ in done)} of {len(done) * len(options.shares)} limited runs were refused. Peaks are "
          f"{min(ratios, default=0):.2f} to {max(ratios, default=0):.2f} of their estimates. {faulty} of {len(done)} rows have a fault.")
    return 1 if faulty else 0


BENCHMARK = Benchmark(__doc__, measure, "pregel graphlearn", [
    Option("--peak", 573, "least unlimited peak, by which the size of each graph is chosen"),
    Option("--threads", [1, 32], "numbers of threads", type=int, nargs="+"),
    Option("--shares", [2, 4], "the limits are the peak divided by these", type=int, nargs="*"),
    Option("--kinds", list(PREFIXES), "graphs", nargs="+", choices=list(PREFIXES)),
    Option("--only", "", "a regular expression for the algorithms"),
    Option("--degree", 3, "edges for each vertex"),
    Option("--seed", 1, "of the graphs"),
    Option("--jobs", 1, "runs at a time"),
    Option("--graphs", None, "folder that keeps the graphs for later sweeps", type=Path),
])
