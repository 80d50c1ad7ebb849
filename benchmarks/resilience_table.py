"""Measures pstrain against stragglers, slow networks and corruption. All runs have 4 workers."""

import sys
import tempfile
from functools import partial

from runner.benchmark import DATA, ROUNDS, Benchmark, Option, data_file
from runner.launch import ANY_CODE, metrics_of, on_ranks, program, virtual_hosts
from runner.rounds import alternate, median_of
from runner.tables import print_head, print_row

TARGET_ACCURACY = 0.97
MOST_EPOCHS = 16
CHECKS = ("checksum", "norm", "recompute --verify-every 10", "all --verify-every 1")


def train(options, words, ranks=2, launcher=None):
    """The metrics of a run, also of one that has diverged."""
    start = launcher or on_ranks(options, ranks)
    return metrics_of(options, [*start, program(options, "pstrain"), *words, "--workers", 4, "--loss-sample", 0, "--quiet"], ANY_CODE)


def in_turns(options, runs, **where):
    """For each list of words, its metrics with the median time."""
    found = alternate(options.rounds, [partial(train, options, words, **where) for words in runs])
    return [same[0] | {"train_seconds": median_of(same)["train_seconds"]} for same in found]


def digits_network(options):
    files = [data_file(options, f"digits/{part}-images*") for part in ("train", "t10k")]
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
    a9a = ["logistic", "--data", data_file(options, "libsvm/a9a"), "--test", data_file(options, "libsvm/a9a.t"), "--strategy",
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


BENCHMARK = Benchmark(__doc__, {
    stragglers: "backup workers and gradient coding",
    compression: "accuracy and bytes; needs --data",
    network: "time to an accuracy on virtual hosts (root); needs --data",
    corruption: "what each check finds, and what it costs",
}, "pstrain", [
    Option("--schemes", "f16,bf16,sign,terngrad,qsgd,topk,randomk,powersgd,topk --error-feedback off",
           "values of --compress, separated by commas", type=lambda text: text.split(",")),
    Option("--strategy", "allreduce", "of training"),
    Option("--batch", 32, "of the digits network"),
    Option("--rate", "200mbit", "of the links of the virtual cluster"),
    DATA,
    ROUNDS,
])

if __name__ == "__main__":
    BENCHMARK.main()
