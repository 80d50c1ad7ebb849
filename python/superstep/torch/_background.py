"""The thread that communicates while the backward pass goes on. Calls run in the order in which they were made."""

from __future__ import annotations

import datetime
import queue
import threading
from typing import Any, Callable

import torch
import torch.distributed as dist
from torch._C._distributed_c10d import _create_work_from_future

from .. import _runtime

_calls: queue.Queue[tuple[Callable[[], Any], Work]] = queue.Queue()
_thread: threading.Thread | None = None
_first_failure: Exception | None = None


class Work(dist.Work):
    """A call in the background. If it fails and the script never asks, the script ends with exit code 1."""

    def __init__(self) -> None:
        super().__init__()
        self._ended = threading.Event()
        self._error: Exception | None = None
        self._is_inference = torch.is_inference_mode_enabled()
        self._promise: torch.futures.Future = torch.futures.Future()
        self._future = self._promise.then(lambda done: done.value())  # C++ sees an exception only if a callback raises it

    def run(self, call: Callable[[], Any]) -> None:
        """Makes the call, in the mode of the thread that has started it."""
        try:
            with torch.inference_mode(self._is_inference), torch.no_grad():
                result = call()
        except Exception as error:  # noqa: BLE001 - wait() and the future raise it
            _note_failure(error)
            _runtime.unreported_errors.append(error)
            self._error = error
            self._ended.set()
            self._promise.set_exception(error)
        else:
            self._ended.set()
            self._promise.set_result(result)

    def wait(self, timeout: datetime.timedelta | None = None) -> bool:
        """Raises what the call has raised, or Error after `timeout`; zero is no limit."""
        if not self._ended.wait(timeout.total_seconds() if timeout else None):
            raise _runtime.Error(f"the collective has timed out: it has not ended within {timeout}")
        error = self.exception()
        if error is not None:
            raise error
        return True

    def exception(self) -> Exception | None:
        if self._error is not None and self._error in _runtime.unreported_errors:
            _runtime.unreported_errors.remove(self._error)
        return self._error

    def get_future(self) -> torch.futures.Future:
        """It raises the error too, but a callback may drop that, so this does not count as asking."""
        return self._future

    def is_completed(self) -> bool:
        return self._ended.is_set()

    def is_success(self) -> bool:
        return self.exception() is None

    def result(self) -> list[torch.Tensor]:
        self.wait()
        return list(self._promise.wait())


def _note_failure(error: Exception) -> None:
    global _first_failure
    _first_failure = _first_failure or error


def _work() -> None:
    while True:
        call, work = _calls.get()
        try:
            work.run(call)
        finally:
            del call, work  # they hold tensors
            _calls.task_done()


def wait() -> None:
    """Returns when the calls that were started have ended."""
    if _calls.unfinished_tasks and threading.current_thread() is not _thread:
        _calls.join()


def require_success() -> None:
    """wait(); then raises the error of any call since forget_failures(), even if the script has caught it."""
    wait()
    if _first_failure is not None:
        raise _first_failure


def forget_failures() -> None:
    """For an attempt that starts again from a state before them."""
    global _first_failure
    _first_failure = None


def start(call: Callable[[], Any]) -> dist.Work:
    """Makes `call` in the background."""
    global _thread
    if threading.current_thread() is _thread:  # from a callback, which may wait for it
        return now(call)
    if _thread is None:
        _thread = threading.Thread(target=_work, name="superstep communication", daemon=True)
        _thread.start()
        _runtime.before_calls.append(wait)
    work = Work()
    _calls.put((call, work))
    return work


def now(call: Callable[[], Any]) -> dist.Work:
    """The same on this thread, which gets the exceptions. Returns a Work that has ended."""
    wait()
    future: torch.futures.Future = torch.futures.Future()
    try:
        with torch.no_grad():
            future.set_result(call())
    except _runtime.Error as error:
        if not isinstance(error, _runtime.InputError):  # a refusal has changed nothing
            _note_failure(error)
        raise
    return _create_work_from_future(future)
