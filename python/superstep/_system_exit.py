"""The code of sys.exit(), which Python does not tell its exit handlers. Needed where mpi4py ends MPI before exit() runs."""

from __future__ import annotations

import dis
import sys
import threading
import traceback
from types import FrameType
from typing import Any, NoReturn

_status: Any = None  # of the latest call
_callers: list[tuple[FrameType, int]] = []  # its stack, with the instruction that each frame was at


def watch() -> None:
    """Makes sys.exit() remember its calls."""
    original = sys.exit

    def remember_and_exit(status: Any = None, /) -> NoReturn:
        global _status
        if threading.current_thread() is threading.main_thread():
            _status = status
            _callers[:] = [(frame, frame.f_lasti) for frame, _ in traceback.walk_stack(sys._getframe(1))]
        original(status)

    sys.exit = remember_and_exit


def _was_left_by_exception(frame: FrameType, instruction: int) -> bool:
    return frame.f_lasti == instruction or dis.opname[frame.f_code.co_code[frame.f_lasti]] == "RERAISE"


def code() -> int:
    """In an exit handler: what sys.exit() has ended the script with; 0 if it was not called, or was caught."""
    if _status is None or not all(_was_left_by_exception(*caller) for caller in _callers):
        return 0
    return _status % 256 if isinstance(_status, int) else 1
