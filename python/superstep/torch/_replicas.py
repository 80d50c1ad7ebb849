"""Tensors that should be the same on all ranks."""

from __future__ import annotations

import math
from collections.abc import Iterable

import torch

from .. import _runtime
from .._runtime import InputError
from ._collectives import of_all_ranks
from ._values import checksum

_CAUSES = ("Ranks must change a model alike: average the gradients by DistributedDataParallel or DistributedOptimizer, give a "
           "scheduler the loss of all ranks, and do not use max_norm or load a state on one rank alone. "
           "A Job keeps a model of one rank as dict(model.named_parameters())")


def require_equal(named: Iterable[tuple[str, torch.Tensor]], when: str) -> None:
    """InputError on all ranks if their checksums differ. Collective.

    Processors of different kinds round differently. So small differences give a warning, and all ranks get rank 0's values.
    """
    if _runtime.size() == 1:
        return
    tensors = dict(named)
    first, *others = _runtime.gather_for("a comparison of replicas", {name: (checksum(t), t.shape, t.dtype) for name, t in tensors.items()})
    differing = [name for name in dict.fromkeys(name for rank in (first, *others) for name in rank)
                 if any(other.get(name) != first.get(name) for other in others)]
    for name in differing:
        if any(name not in rank or rank[name][1:] != first[name][1:] for rank in (first, *others)):
            raise InputError(f"the replicas differ {when}: not all ranks have {name} in one shape. {_CAUSES}")
        tensor = tensors[name].detach()
        values = of_all_ranks().broadcast(tensor.to_dense().clone())
        difference = of_all_ranks().all_reduce(_largest_difference(tensor.to_dense(), values), "max")
        is_real = tensor.is_floating_point() or tensor.is_complex()
        rounding = min(1e-3, math.sqrt(torch.finfo(tensor.dtype).eps)) if is_real else 0
        if tensor.is_sparse or difference > rounding * _largest_difference(values.nan_to_num(0, 0, 0), torch.zeros(())):
            raise InputError(f"the replicas differ {when}: {name} by up to {float(difference):.3g}. {_CAUSES}")
        tensor.copy_(values)
    if differing and _runtime.rank() == 0:
        _runtime.warn(f"the replicas differ slightly {when}, first in {differing[0]}; all ranks go on with the values of rank 0")


def _largest_difference(a: torch.Tensor, b: torch.Tensor) -> torch.Tensor:
    wide = torch.complex128 if a.is_complex() else torch.float64
    are_equal = (a == b) | (a.isnan() & b.isnan())
    return torch.where(are_equal, 0, a.to(wide) - b.to(wide)).abs().nan_to_num(math.inf).max()
