"""The state of the last step in memory, for the survivors of a failure.

Every rank copies the replicated part. Where the ranks' own parts differ, a partner holds a copy of each. A rank replaces its
snapshot only when all ranks have their partner's new copy, so the newest snapshot of any survivor can be completed.
"""

from __future__ import annotations

import dataclasses
from typing import Any

import torch

from .. import _runtime
from ._collectives import of_all_ranks
from ._values import broadcast, checksum, copied, shifted, tensors_in

_MOST_COMPARED_ELEMENTS = 1 << 18


@dataclasses.dataclass
class Saved:
    """A state that a Job can go on from."""

    progress: dict[str, Any]
    """The step, and the position in the data."""
    replicated: dict[str, Any]
    owns: list[Any]
    """Of each rank that there was. With as many ranks as then, a rank gets only its own."""
    former_rank: int


class Snapshots:
    """Functions are collective."""

    def __init__(self) -> None:
        self._count = 0
        self._latest: dict[str, Any] = {"number": 0, "rank": 0, "replicated": None}
        self._owns: dict[int, dict[int, Any]] = {}  # by the number of the snapshot, and by rank
        self._spare: Any = None

    def take(self, progress: dict[str, Any], replicated: dict[str, Any], own: dict[str, Any]) -> None:
        """`progress` is not copied."""
        ranks = of_all_ranks()
        self._count += 1
        is_small = sum(tensor.numel() for _, tensor in tensors_in(own)) <= _MOST_COMPARED_ELEMENTS
        mark = checksum(own) if is_small else ranks.rank
        largest, least = ranks.all_reduce(torch.tensor([mark, -mark]), "max").tolist()
        are_alike = largest == -least
        held = self._owns[self._count] = {ranks.rank: copied(own, self._spare)}
        self._spare = None
        if not are_alike:
            distance = ranks.size // 2  # to another node, if there is one
            source = (ranks.rank - distance) % ranks.size
            held[source] = shifted(own, (ranks.rank + distance) % ranks.size, source)
            ranks.all_reduce(torch.zeros(1))
        self._spare = self._owns.get(self._latest["number"], {}).get(self._latest["rank"])
        self._owns = {self._count: held}
        self._latest = {"number": self._count, "rank": ranks.rank, "ranks": ranks.size, "are_alike": are_alike,
                        "progress": progress, "replicated": copied(replicated, self._latest["replicated"])}

    def recover(self) -> Saved | None:
        """None if there is no snapshot, or if a rank has died with its partner."""
        held = {number: list(owns) for number, owns in self._owns.items()}
        survivors = _runtime.gather_for("Job", (self._count, self._latest["number"], held))
        self._count = max(count for count, _, _ in survivors)
        numbers = [number for _, number, _ in survivors]
        number = max(numbers)
        if number == 0:
            return None
        root = numbers.index(number)
        latest = broadcast(self._latest, root)
        mine = self._owns.get(number, {})
        if latest["are_alike"]:
            owns = [broadcast(mine.get(latest["rank"]), root)] * latest["ranks"]
            return Saved(latest["progress"], latest["replicated"], owns, 0)
        holders = {former: rank for rank, (_, _, all_held) in enumerate(survivors) for former in all_held.get(number, [])}
        if len(holders) < latest["ranks"]:
            return None
        owns = []
        for former in range(latest["ranks"]):
            own = broadcast(mine.get(former), holders[former])
            owns.append(own if latest["ranks"] != _runtime.size() or former == _runtime.rank() else None)
        return Saved(latest["progress"], latest["replicated"], owns, next(iter(mine), 0))
