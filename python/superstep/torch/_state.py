"""The objects that a Job keeps, and copies of their state."""

from __future__ import annotations

import copy
import io
import random
from collections.abc import Mapping
from typing import Any

import numpy as np
import torch

from .. import _runtime
from .._runtime import InputError
from ._collectives import of_all_ranks
from ._embedding import Embedding
from ._optimizer import DistributedOptimizer


def copied(value: Any, spare: Any = None) -> Any:
    """A deep copy, in the tensors of the earlier copy `spare` where these fit."""
    if isinstance(value, torch.Tensor):
        fits = isinstance(spare, torch.Tensor) and (spare.shape, spare.dtype) == (value.shape, value.dtype)
        return spare.copy_(value.detach()) if fits and not value.is_sparse else value.detach().clone()
    if isinstance(value, dict):
        result = copy.copy(value)  # a module's state has attributes
        for key, item in value.items():
            result[key] = copied(item, spare.get(key) if isinstance(spare, dict) else None)
        return result
    return copy.deepcopy(value)


def broadcast_state(state: Any, root: int) -> Any:
    """That of rank `root`, as a copy. Collective."""
    file = io.BytesIO()
    if _runtime.rank() == root:
        torch.save(state, file)
    size = int(of_all_ranks().broadcast(torch.tensor([file.tell()]), root))
    data = torch.empty(size, dtype=torch.uint8)
    if _runtime.rank() == root:
        data = torch.frombuffer(file.getbuffer(), dtype=torch.uint8)
    return torch.load(io.BytesIO(of_all_ranks().broadcast(data, root).numpy().data), weights_only=True)


def seed_generators(*numbers: int) -> None:
    """Seeds those of PyTorch, NumPy and Python by a hash of the numbers."""
    seed = int(np.random.SeedSequence(numbers).generate_state(1, np.uint64)[0])
    torch.default_generator.manual_seed(seed)
    np.random.seed(seed % 2**32)
    random.seed(seed)


class Kept:
    """Objects with state_dict() and load_state_dict(), and plain dictionaries, by name."""

    def __init__(self, objects: Mapping[str, Any]) -> None:
        for name, item in objects.items():
            if not isinstance(item, dict) and not (hasattr(item, "state_dict") and hasattr(item, "load_state_dict")):
                raise InputError(f"{name} cannot be kept: it is no dict, and lacks state_dict() or load_state_dict()")
        parallel = torch.nn.parallel.DistributedDataParallel
        self.objects = {name: item.module if isinstance(item, parallel) else item for name, item in objects.items()}
        self.modules = {name: item for name, item in self.objects.items() if isinstance(item, torch.nn.Module)}
        self.optimizers = [item for item in objects.values() if isinstance(item, torch.optim.Optimizer)]
        self.distributed = [item for item in self.optimizers if isinstance(item, DistributedOptimizer)]
        self.embeddings = {name: part for prefix, module in self.modules.items()
                           for name, part in module.named_modules(prefix=prefix) if isinstance(part, Embedding)}
        for embedding in self.embeddings.values():
            embedding.is_kept = True
        self.is_synchronous = all(optimizer.averages_gradients for optimizer in self.distributed)

    def make_equal(self) -> None:
        """All ranks get the same models. Collective."""
        for optimizer in self.distributed:
            if not optimizer.averages_gradients:
                optimizer.synchronize()
        of_all_ranks().broadcast_all([buffer for module in self.modules.values() for buffer in module.buffers()])

    def state(self) -> dict[str, Any]:
        return {name: item if isinstance(item, dict) else item.state_dict() for name, item in self.objects.items()}

    def load(self, state: Mapping[str, Any]) -> None:
        if set(state) != set(self.objects):
            raise InputError(f"the saved state has {', '.join(state)}, and the job keeps {', '.join(self.objects)}")
        for name, item in self.objects.items():
            try:
                if isinstance(item, dict):
                    item.clear()
                    item.update(state[name])
                else:
                    item.load_state_dict(state[name])
            except (RuntimeError, ValueError, KeyError) as error:
                raise InputError(f"the saved state does not fit {name}: {' '.join(str(error).split())}") from error

    def facts(self) -> dict[str, Any]:
        """For the live view and the metrics."""
        inner = [getattr(optimizer, "optimizer", optimizer) for optimizer in self.optimizers]
        return {"model": ", ".join(type(module).__name__ for module in self.modules.values()),
                "parameters": sum(p.numel() for module in self.modules.values() for p in module.parameters()),
                "strategy": self.distributed[0].strategy if self.distributed else "DistributedDataParallel",
                "optimizer": type(inner[0]).__name__ if inner else "",
                "learning_rate": float(inner[0].param_groups[0].get("lr", 0)) if inner else 0}
