"""kill_a_rank.sh and freeze_a_rank.sh: `superstep drill` on a job of pregel, and what else must hold for its runs."""

import argparse
import pathlib
import shlex
import subprocess
from typing import Any

from drill import Drill, Failed, Reference, parse, parser, programs, read_json, run

COLUMNS = ("moment (s)", "victim", "ranks", "in superstep", "back to", "done again", "detected in (s)", "restored in (s)",
           "same bits")
ASYNCHRONOUS_TOLERANCE = 1e-6


class Timeline:
    def __init__(self, events: list[dict[str, Any]]) -> None:
        self.events = events

    def times_of(self, text: str) -> list[float]:
        return [each["seconds"] for each in self.events if text in each["event"]]

    def tail(self) -> str:
        return "\n".join(f"    | {each['seconds']:.3f} {each['event']}" for each in self.events)


def strike(drill: Drill, options: argparse.Namespace) -> dict[str, Any]:
    """The JSON document of `superstep drill`, which keeps the files of its runs."""
    more = ["--timeout", options.timeout, *shlex.split(options.options), *(["--spares", options.spares] if options.spares else [])]
    is_exact = options.mode == "sync" or options.algorithm not in ("pagerank", "ppr")
    document = drill.scratch / "drill.json"
    words = [programs() / "superstep", "drill", f"--{options.fault}", options.times, "--victims", options.victims,
             "--between", options.between, "--seed", options.seed, "--timeout", options.limit,
             "--tolerance", 0 if is_exact else ASYNCHRONOUS_TOLERANCE, "--dir", drill.scratch, "--keep", "--json", document,
             "--", *drill.supervised(drill.program(drill.scratch, *more))]
    ended = subprocess.run([str(word) for word in words], check=False)
    if not document.exists():
        raise Failed(f"superstep drill has ended with {ended.returncode}")
    found: dict[str, Any] = read_json(document)
    return found


def row_of(drill: Drill, reference: Reference, folder: pathlib.Path, trial: dict[str, Any]) -> list[object]:
    options, timeline = drill.options, Timeline(trial["timeline"])

    def require(holds: object, complaint: str) -> None:
        if not holds:
            raise Failed(f"{complaint}\n{trial.get('output') or timeline.tail()}")

    require(trial["passed"], trial["reason"])
    require(trial["relaunched"] == (options.recovery == "relaunch"), f"the recovery was not {options.recovery}")
    require(trial["relaunched"] or not timeline.times_of("left behind"), "processes were left behind")
    metrics = drill.check_same(reference, folder, timeline)
    working = options.ranks - options.spares
    require(min(working, options.ranks - options.victims) <= metrics["ranks"] <= min(working, options.ranks - 1),
            f"{metrics['ranks']} ranks are left")
    struck = (timeline.times_of("the fault is injected") or timeline.times_of("the fault strikes"))[0]
    if options.fault == "freezes":
        named = timeline.times_of(f"rank {trial['ranks'][0]} (process ")
        require(named and named[0] - struck <= options.timeout + 2, "the frozen rank was not named in time")

    first = [trial["after_seconds"][0], sorted(trial["ranks"]), f"{working} → {metrics['ranks']}"]
    if trial["relaunched"]:
        failed, resumed = timeline.times_of("supervise: restart")[0], timeline.times_of("resumed from")
        back = "start" if metrics["resumed_from"] is None else metrics["resumed_from"]
        return [*first, None, back, None, failed - struck, resumed[0] - failed if resumed else None, "yes"]
    recoveries = metrics["recoveries"]
    if not recoveries:  # a spare died
        return [*first, None, None, None, None, None, "yes"]
    told = timeline.times_of("recovery: ")
    require(told, "no line tells of the recovery")
    return [*first, [each["superstep"] for each in recoveries],
            ["start" if each["restored_from"] is None else each["restored_from"] for each in recoveries],
            sum(each["recomputed_supersteps"] for each in recoveries), max(0.0, told[0] - struck - recoveries[0]["restore_seconds"]),
            sum(each["restore_seconds"] for each in recoveries), "yes"]


def main() -> int:
    arguments = parser()
    arguments.add_argument("--fault", choices=("kills", "freezes"), default="kills")
    arguments.add_argument("--timeout", type=float, default=60)
    arguments.add_argument("--victims", type=int, default=1)
    arguments.add_argument("--spares", type=int, default=0)
    arguments.add_argument("--between", default="0,1")
    arguments.add_argument("--options", default="")
    arguments.add_argument("--mode", choices=("sync", "async", "adaptive", "block"), default="sync")
    options = parse(arguments)
    if not 1 <= options.victims < options.ranks:
        arguments.error("--victims must leave a rank alive")
    title = "kill a rank" if options.fault == "kills" else "freeze a rank"
    with Drill(title, options, COLUMNS) as drill:
        drill.page_name = title.replace(" ", "_")
        plain = drill.work("plain")  # with barriers, and without checkpoints
        drill.expect_success(drill.start(drill.mpirun(drill.program(plain, saves=False)), plain))
        document = strike(drill, options)
        kept = pathlib.Path(document["kept"])
        reference = Reference((plain / "result.txt").read_bytes(), drill.metrics_of(kept / "undisturbed", "undisturbed"), 0)
        for number, trial in enumerate(document["runs"], 1):
            drill.once(f"{number} of {options.times}", row_of, drill, reference, kept / str(number), trial)
        code: int = drill.finish()
    return code


run(main)
