"""The drill of failure_matrix.sh.

The last rank stops itself in a step after the second checkpoint, which holds the job there on a machine of any speed.
Then the event comes from outside.
"""

from __future__ import annotations

import argparse
import contextlib
import functools
import itertools
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar

import processes
import table
from clusters import NODES, Cluster, LocalSlurm, Submission, VirtualHosts
from jobs import Failed

T = TypeVar("T")
CHOICES = {"clusters": ["hosts", "slurm"], "launchers": ["openmpi4", "openmpi5", "ulfm", "srun"],
           "events": ["rank", "node", "limit", "start"], "programs": ["pregel", "pstrain", "torch"]}
ARGUMENTS = {"pregel": ["pagerank", "--generate", "kron:scale=10", "--iterations", "30", "--output", "result.txt"],
             "pstrain": ["ridge", "--data", "synthetic:ridge,rows=4096,features=20,noise=0.1", "--gradients", "30"],
             "torch": [str(pathlib.Path(__file__).with_name("small_training.py")), "--output", "result.txt"]}
HELD_STEP = 13
TOLERANCE = 1e-5
FAILING_TASK = '#!/bin/sh\nif [ "${OMPI_COMM_WORLD_RANK:-$SLURM_PROCID}" = 1 ]; then sleep 2; exit 1; fi\nexec "$@"\n'


class Case(NamedTuple):
    cluster: str
    launcher: str
    event: str
    program: str


def status_of(pid: int) -> dict[str, str]:
    try:
        return dict(re.findall(r"(\w+):\s+(\S+)", pathlib.Path(f"/proc/{pid}/status").read_text()))
    except OSError:
        return {}


def stopped_ranks(job: Submission) -> list[int]:
    return [process.pid for process in processes.marked(job.work) if status_of(process.pid).get("State") == "T"]


def has_stop_request(pid: int) -> bool:
    status = status_of(pid)
    return status.get("State") != "T" or bool(int(status["ShdPnd"], 16) >> (signal.SIGUSR1 - 1) & 1)


def text_of(job: Submission, name: str) -> str:
    return "".join(path.read_text(errors="replace") for path in job.work.rglob(name))


def result_of(job: Submission) -> str:
    if job.program.endswith("pstrain"):
        return str(json.loads(text_of(job, "metrics.json") or "{}").get("parameters_crc32", ""))
    return text_of(job, "result.txt")


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failed(otherwise)


class Platform:
    """An MPI, and the build that uses it."""

    def __init__(self, file: pathlib.Path) -> None:
        self.mpi = file.name
        self.environment = dict(entry.split("=", 1) for entry in file.read_text().split("\0") if entry)
        self.python = self.environment.get(f"SUPERSTEP_{self.mpi.upper()}_PYTHON", "python3")

    @functools.cached_property
    def has_torch(self) -> bool:
        words = [self.python, "-c", "import importlib.util, superstep; assert importlib.util.find_spec('torch')"]
        return subprocess.run(words, env=self.environment, capture_output=True, check=False).returncode == 0


class Matrix:
    def __init__(self, options: argparse.Namespace, scratch: pathlib.Path) -> None:
        self.platforms = [Platform(file) for file in sorted(options.platforms.glob("openmpi*"))]
        self.limit: float = options.limit
        self.scratch = scratch
        self.undisturbed: dict[tuple[str, str], str] = {}

    def platform_of(self, case: Case) -> Platform | None:
        wanted = {"ulfm": ["openmpi5"], "srun": ["openmpi4", "openmpi5"]}.get(case.launcher, [case.launcher])
        return next((each for each in self.platforms if each.mpi in wanted and (case.program != "torch" or each.has_torch)), None)

    def job_of(self, case: Case, platform: Platform) -> Submission:
        work = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        is_script = case.program == "torch"
        job = Submission(launcher=case.launcher, mpi=platform.mpi,
                         program=platform.python if is_script else f"{platform.environment['SUPERSTEP_BIN_DIR']}/{case.program}",
                         arguments=[*ARGUMENTS[case.program], "--checkpoint-every", "5", "--metrics", "metrics.json"], prefix=[],
                         ranks_per_node=1 if is_script else 2, work=work, environment={**platform.environment, processes.MARK: str(work)})
        if case.event == "start":
            (work / "task").write_text(FAILING_TASK)
            job.prefix = ["sh", str(work / "task")]
        elif case.event != "none":
            unit = "superstep" if case.program == "pregel" else "step"
            job.arguments += ["--inject", f"rank={NODES * job.ranks_per_node - 1},{unit}={HELD_STEP},signal=STOP"]
        return job

    def wait_for(self, what: str, condition: Callable[[], T | None]) -> T:
        end = time.monotonic() + self.limit
        while time.monotonic() < end:
            value = condition()
            if value:
                return value
            time.sleep(0.2)
        raise Failed(f"not within {self.limit:g} s: {what}")

    def cause(self, event: str, cluster: Cluster, job: Submission) -> None:
        self.wait_for("the rank stops itself", lambda: stopped_ranks(job) or cluster.ending())
        require(stopped_ranks(job), "the job has ended before the event")
        (held,) = stopped_ranks(job)
        if event == "rank":
            processes.kill(held)
        elif event == "node":
            cluster.lose_last_node()
            processes.kill(held)  # Slurm would let it go on for a moment
        else:
            cluster.warn_of_time_limit()
            self.wait_for("the request reaches the rank", lambda: has_stop_request(held))

    def run(self, case: Case, cluster: Cluster, platform: Platform) -> str:
        """Returns what has happened, in a few words."""
        if case.event != "none" and (platform.mpi, case.program) not in self.undisturbed:
            self.run(case._replace(event="none"), cluster, platform)
        job = self.job_of(case, platform)

        def ending() -> tuple[int, int] | None:
            for pid in stopped_ranks(job):
                processes.kill(pid, signal.SIGCONT)
            return cluster.ending()

        cluster.up()
        cluster.submit(job)
        try:
            if case.event not in ("none", "start"):
                self.cause(case.event, cluster, job)
            return self.judge(case, job, *self.wait_for("the job ends", ending))
        except Failed as failure:
            cluster.cancel()
            raise Failed(f"{failure}\n{text_of(job, 'log.txt')[-2500:]}") from None
        finally:
            processes.wait_until_gone(job.work, 2)

    def judge(self, case: Case, job: Submission, code: int, requeues: int) -> str:
        events: list[dict[str, Any]] = [json.loads(line) for line in text_of(job, "events.jsonl").splitlines()]
        kinds = [event["kind"] for event in events]
        require(requeues == (case.event == "limit"), f"{requeues} requeues")
        if case.event == "start":
            require(code == 1 and "give_up" in kinds, f"exit code {code}, and supervise has not given up")
            return f"exit code 1 after {kinds.count('launch')} launches"
        result = result_of(job)
        require(code == 0 and result, f"exit code {code}, {'with' if result else 'without'} a result")
        wanted = self.undisturbed.setdefault((job.mpi, case.program), result)
        if case.event == "none":
            return ""
        require(any(event["kind"] in ("resume", "recovery") and event.get("step") for event in events), "it began again from the start")
        lost = {"node": job.ranks_per_node, "rank": int(case.launcher == "ulfm")}.get(case.event, 0)
        ranks = json.loads(text_of(job, "metrics.json"))["ranks"]
        require(ranks == NODES * job.ranks_per_node - lost, f"it has ended on {ranks} ranks")
        if result == wanted:
            return f"the same result on {ranks} ranks"
        require(case.program == "torch" and lost > 0, "the result differs")
        differences = [abs(float(one) - float(other)) for one, other in zip(result.split(), wanted.split(), strict=True)]
        require(all(difference <= TOLERANCE for difference in differences), f"the weights differ by {max(differences):.1e}")
        return f"within {max(differences):.1e} on {ranks} ranks"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("failure_matrix.sh")
    parser.add_argument("--platforms", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    for option, words in CHOICES.items():
        parser.add_argument(f"--{option}", type=lambda text: text.split(","), default=words)
    parser.add_argument("--sample", type=int)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--limit", type=float, default=400)
    options = parser.parse_args()
    for option, words in CHOICES.items():
        if not set(getattr(options, option)) <= set(words):
            parser.error(f"--{option}: some of {','.join(words)}")
    return options


def choose_cases(options: argparse.Namespace, matrix: Matrix) -> list[Case]:
    cases = [Case(*words) for words in itertools.product(*(getattr(options, option) for option in CHOICES))]
    cases = [case for case in cases if (case.cluster, case.launcher) != ("hosts", "srun")]
    if options.sample is None:
        return cases
    always = [Case(cluster, "openmpi5", "node", "pregel") for cluster in options.clusters]
    others = [case for case in cases if case not in always and matrix.platform_of(case)]
    random.Random(options.seed).shuffle(others)
    return sorted(always + others[:options.sample])


def outcome_of(case: Case, cluster: Cluster, matrix: Matrix) -> str:
    platform = matrix.platform_of(case)
    if platform is None:
        return "skipped: no such MPI here" + (" with PyTorch" if case.program == "torch" else "")
    try:
        return matrix.run(case, cluster, platform)
    except Failed as failure:
        return f"FAILED: {failure}"


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    rows: list[list[Any]] = []
    with contextlib.ExitStack() as stack:
        matrix = Matrix(options, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix=f"matrix{os.getpid()}-"))))
        for name, cases in itertools.groupby(choose_cases(options, matrix), lambda case: case.cluster):
            cluster = VirtualHosts() if name == "hosts" else LocalSlurm()
            stack.callback(cluster.down)
            try:
                cluster.up()
            except Failed as failure:
                print(f"== SKIPPED: the cluster '{name}': {failure}")
                continue
            for case in cases:
                began = time.monotonic()
                outcome = outcome_of(case, cluster, matrix)
                print(f"== {' '.join(case)}: {outcome}", flush=True)
                rows.append([*case, round(time.monotonic() - began), outcome.partition("\n")[0]])
    print(table.render([*Case._fields, "seconds", "outcome"], rows))
    if all(row[-1].startswith("skipped") for row in rows):
        return 77
    return int(any(row[-1].startswith("FAILED") for row in rows))


if __name__ == "__main__":
    sys.exit(main())
