"""The wheel's entry points, installed as the package _superstep_programs.

They are outside the package superstep, whose import would load NumPy and the extension module on every rank.
"""

import os
import signal
import sys
from functools import partial
from typing import NoReturn


def launch(name: str) -> NoReturn:
    """Replaces this process with the program, so that mpirun and supervise signal it and see its exit status."""
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    program = os.path.join(os.path.dirname(__file__), "bin", name)
    try:
        os.execv(program, sys.argv)
    except OSError as error:
        sys.exit(f"{name}: cannot start {program}: {error.strerror}")


graphlearn = partial(launch, "graphlearn")
graphgen = partial(launch, "graphgen")
pregel = partial(launch, "pregel")
pstrain = partial(launch, "pstrain")
ringbench = partial(launch, "ringbench")
report = partial(launch, "superstep-report")
superstep = partial(launch, "superstep")
supervise = partial(launch, "supervise")
