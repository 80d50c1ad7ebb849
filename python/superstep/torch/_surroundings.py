"""Objects of the script that PyTorch does not tell a module or a hook of."""

from __future__ import annotations

import gc
from typing import Any


def instances_of(*kinds: type) -> list[Any]:
    """All in this process. It takes a tenth of a second, so it is for checks that are made once."""
    return [item for item in gc.get_objects() if issubclass(type(item), kinds)]
