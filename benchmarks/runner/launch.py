"""Starts the programs that are measured, on this machine or on virtual hosts, and reads their metrics."""

import contextlib
import itertools
import json
import os
import shlex
import subprocess
import sys
from argparse import Namespace
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from scaling.jobs import REPOSITORY

GRACE_SECONDS = 5  # for a launcher to end its ranks
CLUSTER_NUMBERS = itertools.count()


class RunFailed(Exception):
    """A program is missing, failed or exceeded its time limit."""


@contextlib.contextmanager
def started(command: Sequence[object], **settings: Any) -> Iterator[subprocess.Popen[str]]:
    """A process that does not outlive the block. The settings are those of Popen."""
    try:
        process = subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, text=True, **settings)
    except OSError as error:
        raise RunFailed(f"{command[0]} cannot be started: {error.strerror}") from error
    with process:
        try:
            yield process
        finally:
            process.terminate()
            try:
                process.wait(GRACE_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()


def failure(ended: subprocess.CompletedProcess[str]) -> str:
    """The command and its error message, without the banners that launchers print around it."""
    lines = [line.strip() for line in (ended.stderr or ended.stdout).splitlines() if line.strip("- ")]
    message = next((line for line in lines if "error:" in line), " ".join(lines[-5:]) or "no message")
    return f"`{ended.args}` ended with exit code {ended.returncode}: {message}"


def run(options: Namespace, command: Sequence[object], **settings: Any) -> subprocess.CompletedProcess[str]:
    """Runs a command that must end within --limit, with exit code 0."""
    line = shlex.join(map(str, command))
    with started(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **settings) as process:
        try:
            output, errors = process.communicate(timeout=options.limit)
        except subprocess.TimeoutExpired as expired:
            raise RunFailed(f"`{line}` did not end within {options.limit:g} s (--limit)") from expired
    ended = subprocess.CompletedProcess(line, process.returncode, output, errors)
    if ended.returncode != 0:
        raise RunFailed(failure(ended))
    return ended


def shell(*command: object) -> None:
    """Runs a step that is not measured, such as a build, without a time limit. It may be a function of common.sh."""
    in_bash = ["bash", "-c", 'source scripts/lib/common.sh; "$@"', "bash", *command]
    with started(in_bash, cwd=REPOSITORY, stdout=sys.stderr) as process:
        if process.wait() != 0:
            raise RunFailed(f"`{shlex.join(map(str, command))}` failed")


def program(options: Namespace, name: str) -> Path:
    if not (options.bin / name).exists():
        raise RunFailed(f"{name} is not built in {options.bin} (see --preset and --bin)")
    return options.bin / name


def on_ranks(options: Namespace, ranks: int) -> list[object]:
    """The words before a program's path."""
    return [*options.launcher, "-n", ranks] if options.launcher else []


def metrics_of(options: Namespace, command: Sequence[object], option: str = "--metrics") -> Any:
    """Runs a command that writes JSON to the file given with `option`."""
    file = options.work / "metrics.json"
    file.unlink(missing_ok=True)
    ended = run(options, [*command, option, file])
    try:
        return json.loads(file.read_text(encoding="utf-8"))
    except (OSError, ValueError) as error:
        raise RunFailed(f"no metrics: {failure(ended)}") from error


def run_job(options: Namespace, ranks: int, name: str, *words: object) -> Any:
    """The metrics of one of our programs on so many ranks."""
    return metrics_of(options, [*on_ranks(options, ranks), program(options, name), *words, "--quiet"])


def generate(options: Namespace, spec: str, file: object) -> None:
    run(options, [program(options, "graphgen"), spec, "--output", file, "--quiet"])


@contextlib.contextmanager
def virtual_hosts(rate: str, hosts: int = 4, burst: int = 256) -> Iterator[list[object]]:
    """Gives the launcher of one rank per host. Links have `rate` ("200mbit") and let `burst` KiB pass at once. Needs root."""
    name = f"sstable{os.getpid()}n{next(CLUSTER_NUMBERS)}"
    cluster = ["env", f"SUPERSTEP_CLUSTER={name}", REPOSITORY / "scripts/drills/virtual_cluster.sh"]
    try:
        shell(*cluster, "up", hosts, rate, burst)
        yield [*cluster, "run"]
    finally:
        shell(*cluster, "down")
