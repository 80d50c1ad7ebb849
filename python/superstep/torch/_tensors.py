"""What MPI needs of a tensor."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import torch

from .._runtime import InputError


def require_cpu(tensor: torch.Tensor, what: str = "a tensor") -> None:
    """InputError for any other device."""
    if tensor.device.type != "cpu":
        raise InputError(f"superstep works on the CPU only, and {what} is on {tensor.device}")


def is_distributed(value: object) -> bool:
    """Whether it is a DTensor, as of FSDP2 or tensor parallelism. Its module takes long to import."""
    return isinstance(value, torch.Tensor) and hasattr(value, "placements")


def require_plain(tensor: torch.Tensor, what: str = "a tensor") -> None:
    """InputError unless it is dense, whole and on the CPU."""
    require_cpu(tensor, what)
    if tensor.layout != torch.strided:
        raise InputError(f"{what} is sparse, and must be dense here")
    if is_distributed(tensor):
        raise InputError(f"{what} is a DTensor, and must be an ordinary tensor here")


def contiguous(tensor: torch.Tensor) -> torch.Tensor:
    """The tensor itself, or a copy whose memory has its values in their order."""
    require_plain(tensor)
    if hasattr(tensor, "trigger_wait"):  # the result of a functional collective has no memory of its own
        tensor = tensor.trigger_wait()
    return tensor.resolve_conj().resolve_neg().contiguous()


@contextmanager
def written(tensor: torch.Tensor) -> Iterator[torch.Tensor]:
    """contiguous(), which is copied back."""
    data = contiguous(tensor)
    yield data
    if data is not tensor:
        tensor.copy_(data)
