"""A thread that answers other ranks while this one computes, for as long as it is a server of anything."""

from __future__ import annotations

import threading
import time

from . import _native, _runtime  # type: ignore[attr-defined]

_PAUSE_SECONDS = 0.0005
_thread: threading.Thread | None = None
_failure: Exception | None = None


def _raise_failure() -> None:
    if _failure is not None:
        raise _runtime.Error(f"serving other ranks has failed: {_failure}") from _failure


def _wait_for_end() -> None:
    """An interpreter that ends would abort the process if the thread were still waiting for the lock."""
    if (thread := _thread) is not None:
        thread.join()


_runtime.before_calls.append(_raise_failure)
_runtime.after_leaving.append(_wait_for_end)


def _serve() -> None:
    global _thread, _failure
    while True:
        time.sleep(_PAUSE_SECONDS)
        with _runtime._lock:
            try:
                goes_on = not _runtime._has_left and _runtime.runtime().serve()
            except Exception as error:  # noqa: BLE001 - the script's next call raises it
                goes_on = False
                if not _native.survives_failures():  # else a rank has died, which that call finds out itself
                    _failure = error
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
