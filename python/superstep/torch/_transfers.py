"""Messages between two ranks of a group."""

from __future__ import annotations

import datetime
import math
import time
from typing import Any, Callable

import torch
import torch.distributed as dist

from .. import _runtime
from . import _background
from ._tensors import contiguous

TAG_OF_EXCHANGES, _TAG_OF_BARRIERS, FIRST_TAG_OF_USERS = range(3)
_in_flight: dict[int, Transfer] = {}  # MPI uses their memory, even if the script has dropped them
_FEWEST_TO_SWEEP = 64
_next_sweep = _FEWEST_TO_SWEEP


class Transfer(dist.Work):
    """A send or a receive. It moves on whenever this rank is in a call of MPI."""

    def __init__(self, group: Any, timeout: float, sends: bool, tensor: torch.Tensor, peer: int, tag: int) -> None:
        super().__init__()
        self._group, self._timeout, self._sends = group, timeout or math.inf, sends
        self._tensor, self._data = tensor, contiguous(tensor)
        self._peer = peer
        self._has_ended = False
        self._error: Exception | None = None
        _sweep()
        with _runtime._lock, _background.noting_failures():
            self._number = group.start_transfer(sends, self._data.data_ptr(), self._data.nbytes, peer, tag)
        _in_flight[id(self)] = self

    def ends_within(self, seconds: float) -> bool:
        """Raises what has gone wrong."""
        if not self._has_ended and self._error is None:
            try:
                with _runtime._lock:
                    peer = self._group.wait_for_transfer(self._number, seconds)
            except _runtime.Error as error:
                self._error = error
            else:
                if peer is not None:
                    self._end(peer)
        if self._error is not None:
            _background.note_failure(self._error)
            raise self._error
        return self._has_ended

    def _end(self, peer: int) -> None:
        self._peer, self._has_ended = peer, True
        del _in_flight[id(self)]
        if not self._sends and self._data is not self._tensor:
            with torch.inference_mode(self._tensor.is_inference()), torch.no_grad():
                self._tensor.copy_(self._data)

    def give_up(self, seconds: float) -> None:
        """A message that comes later does not reach the tensor."""
        with _runtime._lock:
            self._group.cancel_transfer(self._number)
        peer = "any rank" if self._peer < 0 else f"rank {self._peer}"
        self._error = _runtime.Error(f"Timed out after {seconds:g} s in a {'send to' if self._sends else 'recv from'} {peer}")

    def wait(self, timeout: datetime.timedelta | None = None) -> bool:
        """Error after `timeout`, or else after that of the group."""
        seconds = timeout.total_seconds() if timeout else self._timeout
        if not self.ends_within(seconds):
            self.give_up(seconds)
        return self.ends_within(0)

    def is_completed(self) -> bool:
        try:
            return self.ends_within(0)
        except _runtime.Error:
            return True

    def exception(self) -> Exception | None:
        return self._error

    def is_success(self) -> bool:
        return self._error is None

    def result(self) -> list[torch.Tensor]:
        self.wait()
        return [self._tensor]

    def _source_rank(self) -> int:
        return self._peer

    source_rank = _source_rank


def _sweep() -> None:
    """Frees those that nobody waits for."""
    global _next_sweep
    if len(_in_flight) < _next_sweep:
        return
    for transfer in list(_in_flight.values()):
        if transfer._error is None and not transfer._group.closed:
            transfer.is_completed()
    _next_sweep = max(_FEWEST_TO_SWEEP, 2 * len(_in_flight))


def monitored_barrier(start: Callable[[bool, torch.Tensor, int, int], Transfer], rank: int, size: int, seconds: float,
                      names_all: bool) -> None:
    """Rank 0 names the first rank that has not come in time, or all of them. The others learn of that from it."""
    if rank != 0:
        has_passed = torch.zeros(1, dtype=torch.bool)
        start(True, torch.zeros_like(has_passed), 0, _TAG_OF_BARRIERS).wait()
        start(False, has_passed, 0, _TAG_OF_BARRIERS).wait()
        if not has_passed:
            raise _runtime.Error(f"Rank {rank} successfully reached monitoredBarrier, but received errors while waiting for "
                                 "send/recv from rank 0, which has not seen all ranks in time")
        return
    if seconds <= 0:
        raise _runtime.Error("Rank 0 timed out in monitoredBarrier after 0 ms")
    deadline = time.monotonic() + seconds
    arrivals = {other: start(False, torch.zeros(1, dtype=torch.bool), other, _TAG_OF_BARRIERS) for other in range(1, size)}
    late = [other for other, arrival in arrivals.items() if not _arrives(arrival, deadline - time.monotonic())]
    answers = [start(True, torch.tensor([not late]), other, _TAG_OF_BARRIERS) for other in arrivals]
    if late:
        named = f"Ranks {', '.join(map(str, late))}" if names_all else f"Rank {late[0]}"
        raise _runtime.Error(f"[Rank 0]: {named} failed to pass monitoredBarrier in {seconds * 1000:.0f} ms")
    for answer in answers:
        answer.wait()


def _arrives(transfer: Transfer, seconds: float) -> bool:
    try:
        return transfer.ends_within(seconds)
    except _runtime.Error:  # its script has ended
        return False
