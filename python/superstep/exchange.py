"""The training strategies for gradients that NumPy, JAX or any other framework has computed."""

from __future__ import annotations

import json
import math
import numbers
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from . import _native, _runtime, _serving  # type: ignore[attr-defined]
from ._options import STRATEGIES
from ._runtime import InputError, agree, collective

NAMES = [name for name in STRATEGIES if name not in ("adpsgd", "federated")]
_LEAST = {"staleness": 0, "local_steps": 1, "backup": 0}
_OPTIONS = (*_LEAST, "rho", "topology", "compress")


def settings_of(strategy: str, options: Mapping[str, Any]) -> dict[str, Any]:
    """The strategy and those of its options that are not None. InputError for one that it does not read."""
    if strategy not in NAMES:
        raise InputError(f"strategy {strategy!r}: one of {', '.join(NAMES)}")
    given = {name: value for name, value in options.items() if value is not None}
    for name, value in given.items():
        if name not in _OPTIONS:
            raise InputError(f"there is no option {name}; strategies have {', '.join(_OPTIONS)}")
        readers = [other for other in NAMES if name.replace("_", "-") in STRATEGIES[other]["options"]]
        if strategy not in readers:
            raise InputError(f"{name} does not go with strategy {strategy}; it is for {', '.join(readers)}")
        if name in _LEAST:
            if not isinstance(value, numbers.Integral) or not _LEAST[name] <= int(value) < 2**62:
                raise InputError(f"{name}: {value!r} is not a whole number of at least {_LEAST[name]}")
            given[name] = int(value)
        elif name == "rho":
            given[name] = _positive(name, value)
        elif not isinstance(value, str):
            raise InputError(f"{name}: {value!r} is not a string")
    return {"strategy": strategy, **given}


def _positive(name: str, value: Any) -> float:
    if not isinstance(value, numbers.Real) or not 0 < float(value) < math.inf:
        raise InputError(f"{name}: {value!r} is not a positive number")
    return float(value)


def _shape_text(shapes: Sequence[Sequence[int]]) -> str:
    return f"{len(shapes)} tensors with {sum(map(math.prod, shapes))} elements (hash {hash(tuple(map(tuple, shapes))) % 10**8})"


class GradientExchange:
    """Gives a gradient to a strategy of pstrain, and gets the parameters for the next one.

        exchange = superstep.GradientExchange(w, strategy="ssp", staleness=3, learning_rate=0.1)
        for batch in batches:
            w = exchange.step(gradient(w, batch))
        w = exchange.finish()

    Each rank is a worker and, where the strategy has servers, the server of a shard; a thread answers for it while the
    rank computes. Construction and finish() are collective. Ranks may take different numbers of steps: one that has
    finished brings zeros to the rounds that need it.

    Parameters
    ----------
    parameters : array of float32 or float64
        The start values, of any shape, the same on all ranks.
    strategy : str
        allreduce, sync, async, ssp, local, easgd, gossip or pushsum.
    optimizer, learning_rate
        The update rule: sgd, momentum, adagrad, rmsprop or adam.
    shapes : list of tuples, optional
        Of the tensors that make up flat `parameters`; compression treats each by itself.
    **options
        staleness, local_steps, rho, topology, backup and compress, as pstrain's.
    """

    def __init__(self, parameters: Any, *, strategy: str = "allreduce", optimizer: str = "sgd", learning_rate: float = 0.1,
                 shapes: Sequence[Sequence[int]] | None = None, **options: Any) -> None:
        _runtime.require_one_job("GradientExchange")
        start = np.asarray(parameters, order="C")
        tensors = [start.shape] if shapes is None else shapes

        def check() -> str:
            if start.dtype not in (np.float32, np.float64):
                raise InputError(f"the parameters are float32 or float64, not {start.dtype}")
            rule = {"optimizer": str(optimizer), "learning_rate": _positive("learning_rate", learning_rate)}
            return json.dumps({**settings_of(strategy, options), **rule}, sort_keys=True)

        settings = agree("GradientExchange", check)
        self._shape, self._dtype = start.shape, start.dtype
        with collective(f"a GradientExchange of {_shape_text(tensors)}, {start.dtype}, {settings}") as native:
            self._native = getattr(_native, f"Exchange_{start.dtype}")(native, settings, tensors, start)
        self._measured = ""
        _serving.start()

    def step(self, gradient: Any, out: np.ndarray | None = None) -> np.ndarray:
        """Brings a gradient, waits as the strategy demands, and returns the next parameters; `out` may be `gradient`."""
        gradient = np.asarray(gradient, self._dtype, order="C")
        out = np.empty_like(gradient) if out is None else out
        if gradient.shape != self._shape or out.shape != self._shape or out.dtype != self._dtype:
            raise InputError(f"a gradient of the shape {gradient.shape} and a result of {out.shape} {out.dtype} for "
                             f"parameters of {self._shape} {self._dtype}")
        _runtime.wait_for_earlier_calls()
        with _runtime._lock:
            self._native.step(gradient, out)
        return out

    def finish(self) -> np.ndarray:
        """Waits for the other ranks, and returns what has been learnt, the same on all. Once. Collective."""
        learnt = np.empty(self._shape, self._dtype)
        _runtime.wait_for_earlier_calls()
        with _runtime._lock:
            self._native.finish(learnt)
            self._measured = self._native.measured()
            self._native.close()
        return learnt

    @property
    def measured(self) -> dict[str, Any]:
        """This rank's messages, bytes, waiting and staleness, with the keys of pstrain's metrics. Local."""
        with _runtime._lock:
            return dict(json.loads(self._measured or self._native.measured()))
