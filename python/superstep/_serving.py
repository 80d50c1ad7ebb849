"""A thread that answers other ranks while this one computes, for as long as it is a server of anything."""

from __future__ import annotations

import sys
import threading
import time

from . import _native, _runtime  # type: ignore[attr-defined]

_PAUSE_SECONDS = 0.0005
_thread: threading.Thread | None = None


def _serve() -> None:
    global _thread
    while True:
        time.sleep(_PAUSE_SECONDS)
        with _runtime._lock:
            try:
                goes_on = not _runtime._has_left and _runtime.runtime().serve()
            except _runtime.Error as error:
                goes_on = False
                if not _native.survives_failures():  # else a rank has died, and the script's next call reports it
                    print(f"[rank {_runtime.rank()}] superstep: serving has failed: {error}", file=sys.stderr)
            if not goes_on:
                _thread = None
                return


def start() -> None:
    """Makes sure that the thread runs. Local."""
    global _thread
    with _runtime._lock:
        if _thread is None and _runtime.size() > 1:
            _thread = threading.Thread(target=_serve, name="superstep server", daemon=True)
            _thread.start()
