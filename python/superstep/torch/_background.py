"""The thread that communicates while the backward pass goes on. Calls run in the order in which they were made."""

from __future__ import annotations

import queue
import threading
from typing import Any, Callable

import torch

from .. import _runtime

_calls: queue.Queue[tuple[Callable[[], Any], torch.futures.Future]] = queue.Queue()
_thread: threading.Thread | None = None


def _work() -> None:
    while True:
        call, future = _calls.get()
        try:
            with torch.no_grad():
                result = call()
        except Exception as error:  # noqa: BLE001 - the future raises it
            future.set_exception(error)
        else:
            future.set_result(result)
        finally:
            call = future = result = None  # type: ignore[assignment]
            _calls.task_done()


def wait() -> None:
    """Returns when the calls that were started have ended."""
    if _calls.unfinished_tasks and threading.current_thread() is not _thread:
        _calls.join()


def start(call: Callable[[], Any]) -> torch.futures.Future:
    """The future result of `call`."""
    global _thread
    if threading.current_thread() is _thread:  # from a callback, which may wait for it
        return now(call)
    if _thread is None:
        _thread = threading.Thread(target=_work, name="superstep communication", daemon=True)
        _thread.start()
        _runtime.before_calls.append(wait)
    future: torch.futures.Future = torch.futures.Future()
    outcome = future.then(lambda done: done.value())  # C++ sees an exception only if a callback raises it
    _calls.put((call, future))
    return outcome


def now(call: Callable[[], Any]) -> torch.futures.Future:
    """The same on this thread, which gets the exceptions."""
    wait()
    future: torch.futures.Future = torch.futures.Future()
    with torch.no_grad():
        future.set_result(call())
    return future
