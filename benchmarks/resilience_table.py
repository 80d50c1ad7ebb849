"""Measures pstrain against stragglers, slow networks and corruption; started by run_resilience.sh. All runs have 4 workers."""

import argparse
import json
import pathlib
import shlex
import statistics
import subprocess
import sys
import tempfile

from tables import print_head, print_row, virtual_hosts

TARGET_ACCURACY = 0.97
MOST_EPOCHS = 16
CHECKS = ("checksum", "norm", "recompute --verify-every 10", "all --verify-every 1")


def train(options, words, ranks=2, launcher=None):
    """The metrics of a run, also of one that has diverged."""
    with tempfile.TemporaryDirectory() as work:
        metrics = pathlib.Path(work, "metrics.json")
        command = [*(launcher or [*shlex.split(options.launcher), "-n", ranks]), options.bin / "pstrain", *words,
                   "--workers", 4, "--loss-sample", 0, "--quiet", "--metrics", metrics]
        ended = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=3600)
        if not metrics.exists():
            sys.exit(f"{shlex.join(ended.args)} failed:\n{ended.stderr}")
        return json.loads(metrics.read_text())


def in_turns(options, runs, **where):
    """For each list of words, its metrics with the median time."""
    rounds = [[train(options, words, **where) for words in runs] for _ in range(options.rounds)]
    return [{**same[0], "train_seconds": statistics.median(m["train_seconds"] for m in same)} for same in zip(*rounds)]


def digits_network(options):
    files = [next((options.data / "digits").glob(f"{part}-images*")) for part in ("train", "t10k")]
    return ["cnn", "--data", files[0], "--test", files[1], "--strategy", options.strategy, "--batch", options.batch]


def stragglers(options):
    """A coded worker computes two batches, so its gradients are made twice as long."""
    job = "ridge --data synthetic:ridge,rows=4096,features=10,noise=0.1 --gradients 48 --gradient-seconds"
    cases = {"no straggler": "0.05", "no mitigation": "0.05 --straggler 3:4", "`--backup 1`": "0.05 --straggler 3:4 --backup 1"}
    cases |= {f"`--coding {code}`": f"0.1 --straggler 3:4 --coding {code}" for code in ("repetition", "cyclic")}
    found = in_turns(options, [f"{job} {words}".split() for words in cases.values()], ranks=5)
    print_head("case", "seconds", "relative time", "gradients dropped", "loss")
    for name, m in zip(cases, found):
        print_row(name, f"{m['train_seconds']:.2f}", f"{m['train_seconds'] / found[0]['train_seconds']:.2f}",
                  m["dropped_gradients"], f"{m['train_loss']:.12f}")


def compression(options):
    a9a = ["logistic", "--data", options.data / "libsvm/a9a", "--test", options.data / "libsvm/a9a.t", "--strategy",
           options.strategy]
    print_head("`--compress`", "a9a: accuracy", "compression ratio", "cnn: accuracy", "compression ratio")
    whole = None
    for scheme in ["none", *options.schemes]:
        # The uncompressed run with checksums (4 bytes a block), so that it takes the same way instead of shared memory.
        words = ["--compress", *scheme.split()] if whole else ["--verify", "checksum"]
        found = [train(options, [*problem, *words], ranks=4) for problem in (a9a, digits_network(options))]
        whole = whole or found
        print_row(f"`{scheme}`", *(f"{m['test_accuracy']:.4f} | {w['bytes_pushed'] / m['bytes_pushed']:.1f}"
                                   for m, w in zip(found, whole)))


def epochs_to_target(options, words):
    """In halves. Found on this machine: the bits are the same on the cluster."""
    with tempfile.TemporaryDirectory() as checkpoints:
        resuming = ["--checkpoint-dir", checkpoints, "--checkpoint-every", 10, "--resume"]
        for halves in range(2, 2 * MOST_EPOCHS + 1):
            if train(options, [*words, *resuming, "--epochs", halves / 2])["test_accuracy"] >= TARGET_ACCURACY:
                return halves / 2
    sys.exit(f"{words[-1]} does not reach {TARGET_ACCURACY} in {MOST_EPOCHS} epochs")


def network(options):
    runs = [[*digits_network(options), "--compress", *scheme.split()] for scheme in ["none", *options.schemes]]
    runs = [[*words, "--epochs", epochs_to_target(options, words)] for words in runs]
    with virtual_hosts(options.rate) as launcher:
        found = in_turns(options, runs, launcher=[*launcher, "env", "SUPERSTEP_WINDOWS=messages"])
    print_head("`--compress`", "epochs", "accuracy", "MB sent", "seconds", "times sooner")
    for words, m in zip(runs, found):
        print_row(f"`{m['compression']}`", words[-1], f"{m['test_accuracy']:.4f}", f"{m['bytes_pushed'] / 1e6:.0f}",
                  f"{m['train_seconds']:.1f}", f"{found[0]['train_seconds'] / m['train_seconds']:.2f}")


def corruption(options):
    """One flip a run: each bit of a float's exponent, --rounds times, in successive steps and at random elements."""
    small = f"mlp --data synthetic:softmax,rows=512,features=20,classes=4 --strategy {options.strategy} --gradients 40".split()
    timed = f"cnn --data synthetic:images,rows=512,size=28 --strategy {options.strategy} --gradients 50".split()
    verifying = [["--verify", *check.split()] for check in CHECKS]
    plain, *costs = in_turns(options, [[*timed, *words] for words in [[], *verifying]])
    flips = [f"bitflip,worker={i % 4},step={10 + i % 30},bit={23 + i % 8}" for i in range(8 * options.rounds)]
    print_head("`--verify`", "flips found: on the wire", "in the computation", "time relative to no checks")
    for check, words, cost in zip(CHECKS, verifying, costs):
        found = [sum(len(train(options, [*small, *words, "--inject", f"{flip},where={where}"])["corruptions"]) for flip in flips)
                 for where in ("wire", "compute")]
        print_row(f"`{check}`", *(f"{count} of {len(flips)}" for count in found),
                  f"{cost['train_seconds'] / plain['train_seconds']:.2f}")


def main():
    tables = {table.__name__: table for table in (stragglers, compression, network, corruption)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("table", choices=tables)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--launcher", required=True)
    parser.add_argument("--data", type=lambda text: pathlib.Path(text).resolve(), help="with libsvm/ and digits/")
    parser.add_argument("--schemes", type=lambda text: text.split(","), help="values of --compress, separated by commas",
                        default="f16,bf16,sign,terngrad,qsgd,topk,randomk,powersgd,topk --error-feedback off")
    parser.add_argument("--strategy", default="allreduce")
    parser.add_argument("--batch", type=int, default=32, help="of the digits network")
    parser.add_argument("--rate", default="200mbit", help="of the links of the virtual cluster")
    parser.add_argument("--rounds", type=int, default=3, help="of what is timed")
    options = parser.parse_args()
    if options.table in ("compression", "network") and not options.data:
        parser.error(f"{options.table} needs --data")
    tables[options.table](options)


if __name__ == "__main__":
    main()
