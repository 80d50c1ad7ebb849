"""What every drill has: options, a scratch directory, the job it disturbs, the undisturbed run to compare with, a line
for each time and a table at the end."""

import argparse
import dataclasses
import json
import os
import pathlib
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from checkpoint_files import Damaged
from jobs import Ended, Failed, Job
from table import render, text_of

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]
WAYS = ("in-place", "memory", "relaunch")
TOO_LATE = "too late"
MOST_REPORTED = 12  # runs on the page


def programs():
    """The directory of the executables."""
    if os.environ.get("SUPERSTEP_ULFM") == "1":
        return pathlib.Path(os.environ["SUPERSTEP_BUILD"], "bin")
    return pathlib.Path(os.environ.get("SUPERSTEP_BIN_DIR", REPOSITORY / "build/release/bin")).resolve()


def parser(graph_options=True, **defaults):
    """The options that the drills share; help is the head comment of the shell script."""
    p = argparse.ArgumentParser(add_help=False, allow_abbrev=False, prog=pathlib.Path(sys.argv[0]).stem + ".sh")
    p.add_argument("--recovery", choices=WAYS, required=True)
    p.add_argument("--times", type=int, default=5)
    p.add_argument("--seed", type=int)
    p.add_argument("--ranks", type=int, default=4)
    if graph_options:
        p.add_argument("--algorithm", default="pagerank")
        p.add_argument("--graph", default="kron:scale=16")
        p.add_argument("--iterations", type=int, default=100)
    p.add_argument("--checkpoint-every", type=int)
    p.add_argument("--limit", type=float, default=180)
    p.add_argument("--keep", action="store_true")
    p.set_defaults(**{"mode": "sync", **defaults})
    return p


def parse(p):
    options = p.parse_args()
    if options.times < 1 or options.ranks < 2:
        p.error("--times needs at least 1 and --ranks at least 2")
    if options.recovery == "relaunch" and getattr(options, "spares", 0):
        print("== a relaunch has no spares: all ranks work", flush=True)
        options.spares = 0
    if options.seed is None:
        options.seed = random.SystemRandom().randrange(1 << 32)
    if options.checkpoint_every is None:
        # A job of few supersteps saves in each of them, one of many not.
        options.checkpoint_every = 5 if options.algorithm == "pagerank" else 1
    return options


@dataclasses.dataclass
class Reference:
    """The undisturbed run on the same number of ranks."""
    result: bytes
    metrics: dict
    seconds: float  # from the moment it was ready until its result was there


class Drill:
    executable = "pregel"
    page_name = pathlib.Path(sys.argv[0]).stem
    pause = 0.002  # between two searches for the ranks

    def __init__(self, title, options, columns):
        self.title, self.options, self.columns = title, options, columns
        self.random = random.Random(options.seed)
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="drill-"))
        self.rows, self.failures, self.too_late, self.jobs = [], 0, 0, []
        self.reported = []
        self.flags = shlex.split(os.environ.get("SUPERSTEP_MPI_FLAGS", ""))
        self.began = time.monotonic()
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda got, frame: sys.exit(128 + got))
        self.say(f"{title}, {options.recovery}: {self.subject()}, {options.ranks} ranks, seed {options.seed}")

    def subject(self):
        return f"{self.options.algorithm} on {self.options.graph}"

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        self.end_jobs()
        if self.failures and self.options.keep:
            self.say(f"kept: {self.scratch}")
        else:
            shutil.rmtree(self.scratch, ignore_errors=True)

    def say(self, text):
        print(f"== {text}", flush=True)

    # --- the job

    def work(self, name):
        """An empty directory for one job."""
        directory = self.scratch / name
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        return directory

    def program(self, work, *more, saves=True):
        """The words of the job that is disturbed: result.txt, metrics.json and ck/ in `work`."""
        o = self.options
        words = [programs() / "pregel", o.algorithm, *self.graph_words(), "--output", work / "result.txt", "--metrics",
                 work / "metrics.json"]
        if o.algorithm == "pagerank" and o.mode == "sync":
            words += ["--iterations", o.iterations]
        if o.algorithm in ("sssp", "bfs", "ppr"):
            words += ["--source", 0]
        if saves and o.mode != "sync":  # the result to compare with is that of supersteps
            words += ["--mode", o.mode]
        if saves and o.recovery == "memory":
            words += ["--checkpoint-memory", "--checkpoint-every", o.checkpoint_every]
        elif saves:
            words += ["--checkpoint-dir", work / "ck", "--checkpoint-every", o.checkpoint_every]
        return [*map(str, words), *map(str, more)]

    def graph_words(self):
        graph = self.options.graph
        is_file = pathlib.Path(graph).is_file()
        return ["--graph", pathlib.Path(graph).resolve()] if is_file else ["--generate", graph]

    def mpirun(self, words, ranks=None):
        return ["mpirun", *self.flags, "-n", str(ranks or self.options.ranks), *words]

    def supervised(self, words, *options, ranks=None, delay=0.1):
        size = [] if "--replace" in options else ["--shrink"]
        return [programs() / "supervise", "--delay", delay, *size, *options, "--", *self.mpirun(words, ranks)]

    def start(self, words, work):
        job = Job(words, program=self.executable, directory=self.work(f"{work.name}/tmp"), limit=self.options.limit)
        self.jobs.append(job)
        return job

    def end_jobs(self):
        """None is left behind, whatever has happened."""
        while self.jobs:
            self.jobs.pop().end()

    def wait_until_ready(self, job, guarded=False):
        """Ranks are up when their guards are: from then on a job in place survives deaths. A relaunch needs no more than
        that the ranks exist, unless `guarded` is asked for. Returns {rank: pid}."""
        guarded = guarded or self.options.recovery != "relaunch"

        def ready():
            if guarded and len(job.guarded()) != self.options.ranks:
                return None
            ranks = job.ranks()  # afterwards: a guard that has just been forked looks like its rank
            return ranks if len(ranks) == self.options.ranks else None
        return job.until(ready, "all ranks were there", self.pause)

    def wait_seconds(self, job, seconds, what):
        end = job.seconds() + seconds
        job.until(lambda: job.seconds() >= end, what)

    def reference(self, *more):
        """Twice: without checkpoints for the result, with them for the time."""
        plain = self.work("plain")
        self.expect_success(self.start(self.mpirun(self.program(plain, saves=False)), plain))
        work, seconds = self.redrawn(self.time_a_run, *more)
        result = (plain / "result.txt").read_bytes()
        if not self.is_same((work / "result.txt").read_bytes(), result):
            raise Failed("checkpoints change the result of an undisturbed run")
        self.say(f"undisturbed: {seconds:.2f} s from ready to result, {read_json(plain / 'metrics.json')['supersteps']} "
                 "supersteps")
        metrics = self.metrics_of(work, "undisturbed")
        shutil.rmtree(work)
        return Reference(result, metrics, seconds)

    def time_a_run(self, *more):
        """(its directory, seconds from ready to the result), or TOO_LATE: on a busy machine a
        short run may be over before its ranks have been seen."""
        work = self.work("reference")
        job = self.start(self.mpirun(self.program(work, *more)), work)
        try:
            self.wait_until_ready(job)
        except Ended:
            self.expect_success(job)
            return TOO_LATE
        begin = job.seconds()
        job.until((work / "result.txt").exists, "its result was there")
        end = job.seconds()
        self.expect_success(job)
        return work, end - begin

    def redrawn(self, attempt, *arguments):
        """What attempt() returns, until it is not TOO_LATE: a blow that comes after the job's end does not count."""
        for _ in range(30):
            row = attempt(*arguments)
            if row is not TOO_LATE:
                return row
            self.too_late += 1
            self.end_jobs()
        raise Failed("30 blows in a row came too late: the job is too short")

    def expect_success(self, job, code=0):
        ended = job.wait()
        if ended != code:
            raise Failed(f"exit code {ended} instead of {code}\n{job.tail()}")
        return job

    def metrics_of(self, work, name):
        """Those of the job in `work`, which are kept for the report."""
        if len(self.reported) < MOST_REPORTED:
            self.reported.append(shutil.copy(work / "metrics.json", self.scratch / f"{name}-{len(self.reported)}.json"))
        return read_json(work / "metrics.json")

    def write_report(self):
        """The undisturbed run and the first disturbed ones on one page."""
        page = REPOSITORY / "results" / "drills" / f"{self.page_name}-{self.options.recovery}.html"
        try:
            page.parent.mkdir(parents=True, exist_ok=True)
            subprocess.run([programs() / "superstep-report", *(path.name for path in self.reported), "--output", page],
                           cwd=self.scratch, check=True, stdout=subprocess.DEVNULL)
            self.say(f"report: {page}")
        except (OSError, subprocess.CalledProcessError) as error:
            self.say(f"no report: {error}")

    def is_same(self, result, wanted):
        """The same bytes; for ranks that were computed without barriers, the same within 1e-6."""
        if self.options.mode == "sync" or self.options.algorithm not in ("pagerank", "ppr"):
            return result == wanted
        got, wanted = result.split(), wanted.split()
        return got[::2] == wanted[::2] and all(abs(float(a) - float(b)) < 1e-6 for a, b in zip(got[1::2], wanted[1::2]))

    def check_same(self, reference, work, job):
        """Result and counts are those of the undisturbed run, and nothing temporary is left."""
        for name in ("result.txt", "metrics.json"):
            if not (work / name).exists():
                raise Failed(f"exit code 0, and there is no {name}\n{job.tail()}")
        if not self.is_same((work / "result.txt").read_bytes(), reference.result):
            raise Failed(f"the result differs from that of the undisturbed run\n{job.tail()}")
        metrics = self.metrics_of(work, "disturbed")
        for name in ("supersteps", "messages_sent", "vertex_computations"):
            if self.options.mode == "sync" and metrics[name] != reference.metrics[name]:
                raise Failed(f"{name}: {metrics[name]} instead of {reference.metrics[name]}\n{job.tail()}")
        left = [p.name for p in work.iterdir() if ".tmp" in p.name]
        # A rank that is killed while it writes the result leaves its temporary file, which no process removes.
        if len(left) > self.options.ranks:
            raise Failed(f"temporary files are left: {left}")
        return metrics

    # --- the times

    def once(self, name, drill, *arguments):
        """Runs one time of the drill, which returns a row. A line says how it went."""
        begin = time.monotonic()
        try:
            row = drill(*arguments)
            self.rows.append(row)
            said = ", ".join(f"{c} {v}" for c, v in zip(self.columns[1:], map(text_of, row[1:])) if v)
            print(f"   {name}: {said} ({time.monotonic() - begin:.1f} s)", flush=True)
        except (Failed, Ended, Damaged) as failure:
            self.failures += 1
            print(f"   {name}: FAILED: {failure}", flush=True)
        finally:
            self.end_jobs()

    def table(self):
        return render(self.columns, self.rows)

    def finish(self):
        """The table, and the exit code."""
        if self.rows:
            print(self.table())
        if self.reported:
            self.write_report()
        if self.too_late:
            self.say(f"{self.too_late} came after the job's end and were drawn again")
        count = len(self.rows) + self.failures
        self.say(f"{self.title}, {self.options.recovery}: {len(self.rows)} of {count} passed in "
                 f"{time.monotonic() - self.began:.0f} s (seed {self.options.seed})")
        return 1 if self.failures or not self.rows else 0


def read_json(path):
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def run(main):
    """Calls main() -> exit code; a failure before the first time is told as one."""
    try:
        sys.exit(main())
    except (Failed, Ended) as failure:
        print(f"FAILED: {failure}", flush=True)
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit(130)
