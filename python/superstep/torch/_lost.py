"""An attribute of a module, or a variable, that a Job could not restore.

Many attributes are assigned in each step before they are read, and their loss does no harm. Only a run can tell which. So a lost
attribute gets a value that raises an error when it is used.
"""

from __future__ import annotations

from typing import Any, NoReturn

from .._runtime import InputError
from ._shards import KIND

LOST = "lost"
_OPERATORS = ("add", "sub", "mul", "truediv", "floordiv", "mod", "pow", "matmul", "and", "or", "xor")
_USES = ("call", "bool", "len", "iter", "next", "contains", "getitem", "setitem", "enter", "exit", "eq", "lt", "le", "gt", "ge", "neg",
         "int", "float", "str", "format", "index", "array", *_OPERATORS, *(f"r{operator}" for operator in _OPERATORS))


def lost(reason: str) -> dict[str, Any]:
    """What a state has in place of the value."""
    return {KIND: LOST, "reason": reason}


class Lost:
    def __init__(self, reason: str, remedy: str = "If it may start anew, assign it after keep()") -> None:
        vars(self).update(lost_because=reason, _remedy=remedy)

    def _refuse(self, *_: Any, **__: Any) -> NoReturn:
        raise InputError(f"the resumed job uses a value that it could not restore: {self.lost_because}. {self._remedy}")

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("__"):  # copy and pickle ask for such methods
            raise AttributeError(name)
        self._refuse()

    def __setattr__(self, name: str, value: Any) -> NoReturn:
        self._refuse()

    @classmethod
    def __torch_function__(cls, function: Any, types: Any, arguments: Any = (), keywords: Any = None) -> NoReturn:
        given = [*arguments, *(keywords or {}).values()]
        given += [item for each in given if isinstance(each, (list, tuple)) for item in each]
        next(each for each in given if isinstance(each, cls))._refuse()


for _use in _USES:
    setattr(Lost, f"__{_use}__", Lost._refuse)
