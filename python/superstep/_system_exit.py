"""The code of sys.exit(), which Python does not tell its exit handlers. Needed where mpi4py ends MPI before exit() runs."""

from __future__ import annotations

import sys
import threading
from typing import Any, NoReturn

_latest: SystemExit | None = None


def watch() -> None:
    """Makes sys.exit() remember its exception."""
    original = sys.exit

    def exit_and_remember(status: Any = None, /) -> NoReturn:
        global _latest
        try:
            original(status)
        except SystemExit as raised:
            if threading.current_thread() is threading.main_thread():
                _latest = raised
            raise

    sys.exit = exit_and_remember


def code() -> int:
    """In an exit handler: what sys.exit() has ended the script with; 0 if it was not called, or was caught."""
    outermost = None if _latest is None else _latest.__traceback__
    if _latest is None or outermost is None:
        return 0
    was_caught = outermost.tb_frame.f_back is not None or outermost.tb_frame.f_lasti != outermost.tb_lasti
    if was_caught or _latest.code is None:
        return 0
    return _latest.code % 256 if isinstance(_latest.code, int) else 1
