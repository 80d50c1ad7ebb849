"""Measures spread models and federated training, and pstrain beside PyTorch."""

import json
import pathlib
import re
import shlex
from functools import partial

from runner.benchmark import DATA, ROUNDS, Benchmark, Option, data_file
from runner.launch import run, run_job
from runner.rounds import medians
from runner.tables import print_head, print_row

TORCH = pathlib.Path(__file__).parent / "reference/torch_reference.py"
ENCODER = "transformer --data synthetic:sequences,rows=512,test=8,length=64"
STEPS = {"cnn": 100, "mlp": 1000, "transformer": 30}  # of each process: a second or more


def train(options, ranks, words):
    return run_job(options, ranks, "pstrain", *shlex.split(words), "--loss-sample", 0)


def digits(options):
    files = [shlex.quote(str(data_file(options, f"digits/{part}-images*"))) for part in ("train", "t10k")]
    return f"--data {files[0]} --test {files[1]}"


def bubble(options):
    job = "mlp --data synthetic:softmax,rows=512 --hidden 32,32,32 --micro-batches 8 --gradients 3 --gradient-seconds 0.6"
    print_head("stages", "schedule", "bubble", "(p-1)/(m+p-1)", "ratio")
    for stages in (2, 4):
        for schedule in ("gpipe", "1f1b"):
            [metrics] = medians(options.rounds, [partial(train, options, stages, f"{job} --parallel pipeline={stages} --schedule {schedule}")])
            measured, formula = metrics["parallel"]["bubble"], metrics["parallel"]["bubble_predicted"]
            print_row(stages, f"`{schedule}`", f"{measured:.3f}", f"{formula:.3f}", f"{measured / formula:.2f}")


def memory(options):
    pipeline = "--parallel pipeline=4 --micro-batches 16"
    cases = ["--zero 0", "--zero 1", "--zero 2", "--recompute", "--parallel tensor=4", f"{pipeline} --schedule gpipe",
             f"{pipeline} --schedule gpipe --recompute", pipeline]
    print_head("4 ranks", "parameters", "gradients", "optimizer", "activations")
    for words in cases:
        ranks = train(options, 4, f"{ENCODER} --layers 4 --gradients 1 {words}")["parallel"]["memory_by_rank"]
        print_row(f"`{words}`", *(f"{max(rank[f'{kind}_bytes'] for rank in ranks) / 1e6:.2f}"
                                  for kind in ("parameter", "gradient", "optimizer", "activation")))
    print()
    print_head("gradients and optimizer, against `--zero 0`", "`--zero 1`", "`--zero 2`")
    images = "--data synthetic:images,rows=256,test=8,size=28"
    for name, job in {"transformer, adam": ENCODER, "mlp, adam": f"mlp {images} --optimizer adam",
                      "mlp, sgd": f"mlp {images}", "cnn, rmsprop": f"cnn {images}"}.items():
        kept = [max(rank["gradient_bytes"] + rank["optimizer_bytes"] for rank in
                    train(options, 4, f"{job} --gradients 1 --zero {stage}")["parallel"]["memory_by_rank"]) for stage in range(3)]
        print_row(name, f"{kept[1] / kept[0]:.3f}", f"{kept[2] / kept[0]:.3f}")


def federated(options):
    job = f"mlp {digits(options)} --federated --alpha 0.1 --workers 10 --participation 0.5 --epochs 40"
    seeds = range(1, options.rounds + 1)
    print_head("`--method`", *(f"`--seed {seed}`" for seed in seeds))
    for method in ("fedavg", "fedprox", "fedadam"):
        print_row(f"`{method}`", *(f"{train(options, 1, f'{job} --method {method} --seed {seed}')['test_accuracy']:.4f}"
                                   for seed in seeds))


def beside_pytorch(options, model):
    job = ENCODER if model == "transformer" else f"{model} {digits(options)}"
    side = []

    def ours():
        metrics = train(options, 2, f"{job} --strategy allreduce --gradients {STEPS[model]}")
        side[:] = [f"--side={pixels}" for pixels in re.findall(r"(\d+) pixels", metrics["stamp"]["data"])]
        return metrics

    def theirs():
        output = run(options, [options.python, TORCH, model, "--steps", STEPS[model], *side]).stdout
        return json.loads(output.splitlines()[-1])  # Gloo prints lines of its own before

    return medians(options.rounds, [ours, theirs])


def pytorch(options):
    print_head("model", "pstrain", "PyTorch", "ratio", "BLAS of PyTorch")
    for model in options.models.split(","):
        ours, theirs = beside_pytorch(options, model)
        a, b = ours["samples_per_second"], theirs["samples_per_second"]
        print_row(f"`{model}`", f"{a:,.0f}", f"{b:,.0f}", f"{a / b:.2f}", theirs["blas"])


BENCHMARK = Benchmark(__doc__, {
    bubble: "pipelines against (p-1)/(m+p-1)",
    memory: "bytes per rank under each kind of parallelism",
    federated: "accuracy of the methods, with --rounds seeds; needs --data",
    pytorch: "samples per second beside PyTorch (Debian: python3-torch); needs --data",
}, "pstrain", [
    Option("--models", ",".join(STEPS), "pytorch: which of them"),
    Option("--python", "/usr/bin/python3", "pytorch: an interpreter that has torch"),
    DATA,
    ROUNDS,
])

if __name__ == "__main__":
    BENCHMARK.main()
