#!/usr/bin/env python3
"""What a checkpoint costs beside a plain write to the same disk, and how long survivors need to go on.

Exit code 1 when a budget is missed or a run fails.
"""

import tempfile
from functools import partial
from pathlib import Path

from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import RunFailed, run, run_job
from runner.rounds import median_of, medians, seconds_of
from runner.tables import print_head, print_row

CHECKPOINT_BUDGET = 0.5  # of what dd writes
RECOVERY_BUDGETS = {"disk": 2.0, "memory": 0.5, "disk, with a spare": 0.5}  # seconds from the kill to the next superstep
ITERATIONS = 8  # a checkpoint before each


def write_by_dd(options, directory, count):
    """Bytes a second at which dd brings `count` bytes to the disk."""
    target = directory / "dd"
    blocks = max(1, count >> 20)
    seconds = seconds_of(lambda: run(options, ["dd", "if=/dev/zero", f"of={target}", "bs=1M", f"count={blocks}", "conv=fsync"]))
    target.unlink()
    return (blocks << 20) / seconds


def pagerank(options, ranks, scale, *words):
    return run_job(options, ranks, "pregel", "pagerank", "--generate", f"kron:scale={scale}", "--iterations", ITERATIONS, *words)


def measure_checkpoints(options):
    """One round of the engine's checkpoints and of dd."""
    with tempfile.TemporaryDirectory(prefix="checkpoints.", dir=options.directory or options.disk or options.bin.parent) as disk:
        metrics = pagerank(options, 2, options.scale, "--checkpoint-dir", f"{disk}/job", "--checkpoint-every", 1)
        saved = median_of(metrics["checkpoints"][1:])  # the first, of superstep 0, has no messages
        dd = median_of([write_by_dd(options, Path(disk), int(saved["bytes"])) for _ in range(5)])
    # What the run lost: tables made, written and agreed on, old ones removed.
    waited = metrics["checkpoint_seconds"] / len(metrics["checkpoints"])
    return saved | {"waited": waited, "dd": dd, "ratio": saved["bytes"] / saved["seconds"] / dd}


def checkpoints(options):
    [m] = medians(options.rounds, [partial(measure_checkpoints, options)])
    print(f"\nCheckpoints of PageRank on kron:scale={options.scale}, 2 ranks, medians of {options.rounds} rounds\n")
    print_head("size", "written in (s)", "MB/s", "dd, MB/s", "checkpoint / dd, speed", "must", "the job waits (s)")
    print_row(f"{m['bytes'] / 1e6:.1f} MB", f"{m['seconds']:.4f}", f"{m['bytes'] / m['seconds'] / 1e6:.0f}", f"{m['dd'] / 1e6:.0f}",
              f"{m['ratio']:.2f}", f">= {CHECKPOINT_BUDGET}", f"{m['waited']:.4f}")
    return int(m["ratio"] < CHECKPOINT_BUDGET)


def measure_recovery(options, scale, where):
    """Kills rank 1 of 4 in superstep 6, two supersteps after a checkpoint."""
    with tempfile.TemporaryDirectory(dir=options.disk) as disk:
        keep = ["--checkpoint-memory"] if where == "memory" else ["--checkpoint-dir", f"{disk}/job"]
        ranks, spares = (5, ["--spares", 1]) if "spare" in where else (4, [])
        found = pagerank(options, ranks, scale, "--checkpoint-every", 4, "--inject", "rank=1,superstep=6", *keep, *spares)["recoveries"]
    if len(found) != 1:
        raise RunFailed(f"{len(found)} recoveries in one run")
    return found[0] | {"seconds": found[0]["detect_seconds"] + found[0]["restore_seconds"]}


def recovery(options):
    scale, missed = options.recovery_scale or options.scale, False
    print(f"\nRecovery in place of PageRank on kron:scale={scale}, 4 ranks, one killed, medians of {options.rounds} rounds\n")
    print_head("from", "noticed (s)", "restored (s)", "from the kill to the next superstep (s)", "must")
    for where, budget in RECOVERY_BUDGETS.items():
        [m] = medians(options.rounds, [partial(measure_recovery, options, scale, where)])
        missed |= m["seconds"] > budget
        print_row(where, *(f"{m[key]:.3f}" for key in ("detect_seconds", "restore_seconds", "seconds")), f"<= {budget}")
    return int(missed)


BENCHMARK = Benchmark(__doc__, {
    checkpoints: "PageRank on 2 ranks, beside a `dd conv=fsync` of as many bytes",
    recovery: "from the disk and from a partner's memory; needs ULFM (scripts/drills/with_openmpi5.sh)",
}, "pregel", [
    Option("--scale", 20, "of the Kronecker graph"),
    Option("--recovery-scale", None, "replaces --scale for recovery, whose budgets are for 18", type=int),
    Option("--disk", None, "where checkpoints go (the build directory; for recovery a temporary one)", type=absolute),
    Option("--directory", None, "replaces --disk for checkpoints", type=absolute),
    Option("--work", None, "directory for metrics", type=absolute),
    ROUNDS,
], defaults={"rounds": 5, "limit": 300})

if __name__ == "__main__":
    BENCHMARK.main()
