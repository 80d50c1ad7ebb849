"""Runs programs on the file system of faulty_file_system.cpp."""

import collections
import os

from superstep_cli import BIN, run

Call = collections.namedtuple("Call", "rank function offset length path")


def run_faulty(directory, command, ranks=1, **settings):
    """Runs in `directory`. `errno=5` sets FAULTY_ERRNO; the launcher is not affected."""
    variables = [f"FAULTY_{name.upper()}={value}" for name, value in {"root": directory, **settings}.items()]
    return run("/usr/bin/env", f"LD_PRELOAD={BIN.parent / 'tests/bin/libfaulty_file_system.so'}",
               f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0", *variables,
               BIN / command[0], *command[1:], ranks=ranks, cwd=directory)


def calls_of(directory, command, **settings):
    """The calls of a run, which must succeed."""
    log = directory / "calls.log"
    finished = run_faulty(directory, command, log=log, **settings)
    assert finished.code == 0, str(finished)
    lines = [line.split(" ", 4) for line in log.read_text().splitlines()]
    log.unlink()
    return [Call(int(rank), function, int(offset), int(length), path) for rank, function, offset, length, path in lines]
