#!/usr/bin/env python3
"""Strikes a rank of a small job at its k-th call of MPI, for every k: by SIGKILL, by SIGSTOP and by exit(1).

Under supervise each job must end with 0 and the bytes of an undisturbed run. Without it, none may hang, or end with 0 and a
wrong or missing result; where MPI has ULFM, the survivors must also complete the result. The victim is rank k + seed, modulo
the ranks. The build needs the target superstep_strike.
"""

from __future__ import annotations

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import shlex
import signal
import subprocess
import sys
import tempfile

RANKS = 3
DATA = "synthetic:ridge,rows=48,features=3"
JOBS = {"pregel": "pagerank --generate er:n=60,degree=4 --iterations 3 --output result.csv",
        "pstrain": f"ridge --data {DATA} --strategy sync --gradients 3 --batch 4 --output model.h5"}
RECOVERY = "--checkpoint-dir ck --checkpoint-every 2 --quiet"
STRIKES = ("kill", "stop", "exit")
ENVIRONMENT = {"OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1", "OMPI_MCA_pml": "ob1",
               "OMPI_MCA_ess_singleton_isolated": "1"}


@dataclasses.dataclass(frozen=True)
class Trial:
    program: str
    strike: str = ""
    supervised: bool = False
    rank: int = 0
    call: int = -1


@dataclasses.dataclass
class Outcome:
    code: int | None  # None: the job did not end
    result: bytes | None
    struck: str  # the function; empty if the rank made fewer calls this time
    calls: list[int]
    output: str


def kill_session(session: int) -> None:
    """Ranks have process groups of their own."""
    for entry in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.getsid(int(entry.name)) == session:
                os.kill(int(entry.name), signal.SIGKILL)


def run_command(command: list[str], work: pathlib.Path, limit: float) -> tuple[int | None, str]:
    environment = {**os.environ, **ENVIRONMENT, "TMPDIR": str(work), "OMPI_MCA_btl_sm_backing_directory": str(work),
                   "OMPI_MCA_btl_vader_backing_directory": str(work)}
    with subprocess.Popen(command, cwd=work, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", start_new_session=True) as job:
        try:
            output = job.communicate(timeout=limit)[0]
        except subprocess.TimeoutExpired:
            kill_session(job.pid)
            return None, job.communicate()[0]
        return job.returncode, output


class Drill:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.build = options.build.resolve()
        self.launcher = shlex.split(options.launcher)
        self.predictions: dict[bytes, bytes] = {}
        tolerant = [*self.launcher, "--with-ft", "ulfm"]
        probe = ["-n", "2", f"{self.build}/bin/pregel", "degree", "--generate", "chain:n=9", "--on-failure", "shrink"]
        with tempfile.TemporaryDirectory() as work:
            self.has_ulfm = not options.no_ulfm and run_command(tolerant + probe, pathlib.Path(work), options.limit)[0] == 0
        if self.has_ulfm:
            self.launcher = tolerant

    def result_in(self, work: pathlib.Path) -> bytes | None:
        """A model records its command line, so its predictions are compared, which have all digits."""
        result, model = work / "result.csv", work / "model.h5"
        if not model.exists():
            return result.read_bytes() if result.exists() else None
        content = model.read_bytes()
        if content not in self.predictions:
            predict = [f"{self.build}/bin/pstrain", "--predict", "model.h5", "--data", DATA, "--output", "p.txt"]
            is_whole = run_command(predict, work, self.options.limit)[0] == 0
            self.predictions[content] = (work / "p.txt").read_bytes() if is_whole else b"damaged"
        return self.predictions[content]

    def run(self, trial: Trial) -> Outcome:
        command = [*self.launcher, "-n", str(RANKS), "env", f"LD_PRELOAD={self.build}/lib/libsuperstep_strike.so",
                   f"SUPERSTEP_STRIKE={trial.rank} {trial.call} {trial.strike}", f"{self.build}/bin/{trial.program}",
                   *shlex.split(f"{JOBS[trial.program]} {RECOVERY} {self.options.options}")]
        if trial.strike == "stop":
            command += ["--timeout", "1"]
        if trial.supervised:
            command = [f"{self.build}/bin/supervise", "--delay", "0", "--", *command]
        with tempfile.TemporaryDirectory(prefix="strike-") as name:
            work = pathlib.Path(name)
            code, output = run_command(command, work, self.options.limit)
            struck = (work / "struck").read_text() if (work / "struck").exists() else ""
            calls = [int(path.read_text() or 0) for path in sorted(work.glob("calls-*"))]
            return Outcome(code, self.result_in(work), struck, calls, output)

    def trials(self, program: str, calls: list[int]) -> list[Trial]:
        """`calls`: of each rank in an undisturbed run."""
        generator = random.Random(self.options.seed)
        trials = []
        for strike, supervised in itertools.product(self.options.strikes, (True, False)):
            chosen = self.options.calls or range(max(calls) + 1)
            for call in generator.sample(chosen, min(len(chosen), self.options.sample or len(chosen))):
                able = [rank for rank in range(RANKS) if calls[rank] >= min(call, max(calls))]
                trials.append(Trial(program, strike, supervised, able[(call + self.options.seed) % len(able)], call))
        return trials

    def fault_of(self, trial: Trial, outcome: Outcome, wanted: bytes) -> str:
        """Empty if there is none."""
        if outcome.code is None:
            return "the job hangs"
        if outcome.result not in (None, wanted):
            return "a wrong result"
        if outcome.result is None and (outcome.code == 0 or self.has_ulfm):
            return f"no result, and exit code {outcome.code}"
        if outcome.code != 0 and (trial.supervised or (self.has_ulfm and trial.strike != "exit")):
            return f"exit code {outcome.code}"
        return ""

    def strike_program(self, program: str) -> bool:
        undisturbed = self.run(Trial(program))
        if undisturbed.code != 0 or not undisturbed.result:
            print(f"FAILED: {program} without a strike\n{undisturbed.output}")
            return False
        trials = self.trials(program, undisturbed.calls)
        print(f"{program}: calls {undisturbed.calls}, {len(trials)} trials, ULFM {'on' if self.has_ulfm else 'off'}", flush=True)
        counts: collections.Counter[str] = collections.Counter()
        faults = struck = 0
        with concurrent.futures.ThreadPoolExecutor(self.options.jobs) as pool:
            for trial, outcome in zip(trials, pool.map(self.run, trials)):
                ending = f"exit code {outcome.code}, {'a' if outcome.result else 'no'} result" if outcome.struck else "not struck"
                counts[f"{trial.strike}, {'supervised' if trial.supervised else 'alone'}: {ending}"] += 1
                struck += bool(outcome.struck)
                if fault := self.fault_of(trial, outcome, undisturbed.result):
                    faults += 1
                    print(f"FAILED: {trial} in {outcome.struck}: {fault}\n{outcome.output[-2000:]}", flush=True)
        for line, count in sorted(counts.items()):
            print(f"  {count:5} {line}")
        print(f"{program}: {len(trials) - faults} passed, {faults} failed", flush=True)
        return faults == 0 and struck > 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("SUPERSTEP_BUILD", "build/release"))
    parser.add_argument("--launcher", default="mpirun --oversubscribe --bind-to none --mca mpi_yield_when_idle 1")
    parser.add_argument("--no-ulfm", action="store_true", help="leave ULFM off although MPI has it")
    parser.add_argument("--programs", nargs="+", choices=JOBS, default=list(JOBS))
    parser.add_argument("--strikes", nargs="+", choices=STRIKES, default=STRIKES)
    parser.add_argument("--options", default="", help="further options of the programs")
    parser.add_argument("--calls", type=int, nargs="+", help="only these")
    parser.add_argument("--sample", type=int, help="so many random calls for each kind of trial")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=4, help="trials at a time")
    parser.add_argument("--limit", type=float, default=120, help="seconds after which a job counts as hanging")
    options = parser.parse_args()
    drill = Drill(options)
    verdicts = [drill.strike_program(program) for program in options.programs]
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
