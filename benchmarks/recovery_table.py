#!/usr/bin/env python3
"""How long the survivors of a killed rank need to go on.

Exit code 1 when a budget is missed or a run fails.
"""

import tempfile
from functools import partial

from runner.benchmark import ROUNDS, Benchmark, Option, absolute
from runner.launch import RunFailed, run_job
from runner.rounds import medians
from runner.tables import print_head, print_row

RECOVERY_BUDGETS = {"disk": 2.0, "memory": 0.5, "disk, with a spare": 0.5}  # seconds from the kill to the next superstep
ITERATIONS = 8


def pagerank(options, ranks, scale, *words):
    return run_job(options, ranks, "pregel", "pagerank", "--generate", f"kron:scale={scale}", "--iterations", ITERATIONS, *words)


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
    scale, missed = options.scale, False
    print(f"\nRecovery in place of PageRank on kron:scale={scale}, 4 ranks, one killed, medians of {options.rounds} rounds\n")
    print_head("from", "noticed (s)", "restored (s)", "from the kill to the next superstep (s)", "must")
    for where, budget in RECOVERY_BUDGETS.items():
        [m] = medians(options.rounds, [partial(measure_recovery, options, scale, where)])
        missed |= m["seconds"] > budget
        print_row(where, *(f"{m[key]:.3f}" for key in ("detect_seconds", "restore_seconds", "seconds")), f"<= {budget}")
    return int(missed)


BENCHMARK = Benchmark(__doc__, {
    recovery: "from the disk and from a partner's memory; needs ULFM (scripts/drills/with_openmpi5.sh)",
}, "pregel", [
    Option("--scale", 18, "of the Kronecker graph; the budgets are for the default"),
    Option("--disk", None, "where checkpoints go (a temporary directory)", type=absolute),
    ROUNDS,
], defaults={"rounds": 5, "limit": 300})

if __name__ == "__main__":
    BENCHMARK.main()
