"""Objects of the script that PyTorch does not tell a module or a hook of."""

from __future__ import annotations

import gc
import random
from collections.abc import Iterator
from typing import Any

import numpy as np
import torch

GENERATORS = (torch.Generator, np.random.Generator, np.random.RandomState, random.Random)


def instances_of(*kinds: type) -> list[Any]:
    """All in this process. It takes a tenth of a second, so it is for what happens seldom."""
    return [item for item in gc.get_objects() if issubclass(type(item), kinds)]


def generators_in(item: Any, depth: int = 4) -> Iterator[Any]:
    """The random generators among the attributes of a data set and of its transforms, other than the global ones."""
    most_transforms = 32
    if isinstance(item, GENERATORS):
        if item is not torch.default_generator and item is not np.random.mtrand._rand:
            yield item
    elif depth > 0 and not isinstance(item, (type, type(gc))):
        parts = item[:most_transforms] if type(item) in (list, tuple) else getattr(item, "__dict__", {}).values()
        for part in list(parts):
            yield from generators_in(part, depth - 1)
