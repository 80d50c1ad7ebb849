#!/usr/bin/env python3
"""The figures of docs/reference/training_performance.md on sparse models and of graph_learning.md.

    benchmarks/sparse_learning.py clicks DIRECTORY      train and test as .svm, .csv and .vw; needs vowpalwabbit
    benchmarks/sparse_learning.py keys KEYS             memory by rank on rows of 100 random keys below 2^63
    benchmarks/sparse_learning.py embed EDGES GROUPS    CSV files of numbers; needs gensim and scikit-learn

Times are medians of --turns runs, in turns with the peer, on two cores.
"""

import argparse
import json
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

os.environ["OPENBLAS_NUM_THREADS"] = "1"  # gensim has threads of its own
import numpy as np

BIN = Path(__file__).resolve().parents[1] / "build/release/bin"
VOWPAL = """import sys, vowpalwabbit
for words in sys.argv[1:]: vowpalwabbit.Workspace(words + " --loss_function logistic --quiet").finish()"""


def seconds_of(*command: object) -> float:
    start = time.perf_counter()
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)
    return time.perf_counter() - start


def ours(work: Path, ranks: int, line: str) -> float:
    program, *words = shlex.split(line)
    more = ["--oversubscribe", "--mca", "mpi_yield_when_idle", "1"] if ranks > 2 else []
    return seconds_of("mpirun", *more, "-n", ranks, BIN / program, *words, "--quiet", "--metrics", work / "m.json")


def metrics(work: Path) -> Any:
    return json.loads((work / "m.json").read_text())


def medians(turns: int, *runs: Callable[[], float]) -> list[float]:
    return [statistics.median(times) for times in zip(*([run() for run in runs] for _ in range(turns)))]


def clicks(work: Path, turns: int, directory: str) -> None:
    passes = (f"-d {directory}/train.vw -b 22 -l 0.2 -f {work}/m.vw", f"-d {directory}/test.vw -t -i {work}/m.vw -p {work}/p.txt")
    job = f"pstrain logistic --data {directory}/train.svm --test {directory}/test.svm --epochs 1"
    peer, own = medians(turns, lambda: seconds_of(sys.executable, "-c", VOWPAL, *passes), lambda: ours(work, 2, job))
    labels = np.loadtxt(f"{directory}/test.vw", usecols=0)
    print(f"Vowpal Wabbit: {peer:.2f} s, test loss {np.logaddexp(0, -labels * np.loadtxt(work / 'p.txt')).mean():.4f}")
    print(f"libsvm: {own:.2f} s, {own / peer:.2f} of that, test loss {metrics(work)['test_loss']:.4f}")
    print(f"CSV: {ours(work, 2, job.replace('.svm', '.csv')):.2f} s, test loss {metrics(work)['test_loss']:.4f}")


def keys(work: Path, _: int, count: str) -> None:
    random = np.random.default_rng(1)
    for total in (int(float(count)) // 10, int(float(count))):
        with open(work / "rows.svm", "w", encoding="ascii") as file:
            for _ in range(total // 100_000):
                rows = np.sort(random.integers(1, 2**63, (1000, 100))).tolist()
                file.writelines(f"{row[0] % 2} " + "%d:1 " * 100 % tuple(row) + "\n" for row in rows)
        ours(work, 6, f"pstrain logistic --data {work}/rows.svm --servers 4 --epochs 1 --batch 1024 --memory-limit 200M")
        shards = [shard["keys"] for shard in metrics(work)["shards"]]
        print(f"{sum(shards)} keys, at most {max(shards) / sum(shards):.4f} on a server; peak MB of 2 workers and 4 servers:",
              [round(peak / 1e6) for peak in metrics(work)["peak_rss_bytes_by_rank"]])


def macro_f1(vectors: np.ndarray, groups: np.ndarray) -> float:
    """One against the rest on half of the vertices; each other one is given as many groups as it has. Mean of 3 splits."""
    from sklearn import linear_model, multiclass
    from sklearn.metrics import f1_score

    scores = []
    for seed in range(3):
        train, test = np.array_split(np.random.default_rng(seed).permutation(len(vectors)), 2)
        model = multiclass.OneVsRestClassifier(linear_model.LogisticRegression(max_iter=300)).fit(vectors[train], groups[train])
        places = (-model.decision_function(vectors[test])).argsort().argsort()
        scores.append(f1_score(groups[test], places < groups[test].sum(axis=1, keepdims=True), average="macro"))
    return statistics.mean(scores)


def embed(work: Path, turns: int, edges_file: str, groups_file: str) -> None:
    from gensim.models import Word2Vec

    edges, members = (np.loadtxt(file, int, delimiter=",", skiprows=1) for file in (edges_file, groups_file))
    groups = np.zeros(members.max(axis=0) + 1, bool)
    groups[members[:, 0], members[:, 1]] = True
    arcs = np.unique(np.vstack([edges, edges[:, ::-1]]), axis=0)
    begin, random = np.searchsorted(arcs[:, 0], np.arange(len(groups) + 1)), np.random.default_rng(1)
    steps = [random.permutation(np.tile(np.arange(len(groups)), 20))]
    while len(steps) < 80:
        steps.append(arcs[random.integers(begin[steps[-1]], begin[steps[-1] + 1]), 1])
    walks = np.column_stack(steps).tolist()
    models = []

    def peer() -> float:
        models.append(Word2Vec(vector_size=128, window=10, sg=1, negative=5, min_count=0, workers=2))
        models[-1].build_vocab(walks)
        start = time.perf_counter()
        models[-1].train(walks, total_examples=len(walks), epochs=1)
        return time.perf_counter() - start

    theirs, own = medians(turns, peer, lambda: ours(work, 2, f"graphlearn embed --graph {edges_file} --output {work}/v.csv"))
    print(f"gensim: {theirs:.1f} s, Macro-F1 {macro_f1(models[-1].wv[list(range(len(groups)))], groups):.3f}")
    score = macro_f1(np.loadtxt(work / "v.csv", delimiter=",", skiprows=1)[:, 1:], groups)
    print(f"graphlearn: {own:.1f} s, {own / theirs:.2f} of that, Macro-F1 {score:.3f}")


def main() -> None:
    studies: dict[str, Callable[..., None]] = {"clicks": clicks, "keys": keys, "embed": embed}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("study", choices=studies)
    parser.add_argument("arguments", nargs="+")
    parser.add_argument("--turns", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        studies[options.study](Path(work), options.turns, *options.arguments)


if __name__ == "__main__":
    main()
