"""What takes part in training and was not given to keep(): optimizers, schedulers, scalers, copies of models, and the
generators and counters of a data set.

They are searched for when the loop begins, so the script may make them after keep(). Each gets a name from its class and from the
first kept parameter that it works on, which is the same in every attempt. Their states are each rank's own. Functions are local.
"""

from __future__ import annotations

import collections
import contextlib
import gc
import weakref
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

import torch
from torch.optim.optimizer import register_optimizer_step_pre_hook

from .. import _runtime
from .._runtime import InputError
from . import _internals
from ._copies import Copies
from ._embedding import Embedding
from ._generators import GENERATORS
from ._kept_objects import (
    KeptObject,
    has_state,
    is_a,
    keeping_aliases,
    parameters_of,
    wrapped_by,
)
from ._values import checksum, plain, restored
from ._variables import Variables

NameOf = Callable[[torch.Tensor], "str | None"]  # of a kept parameter
_COPIES, _VARIABLES = "the tensors of the script", "the variables of the script"


def _numbers_of(item: Any) -> dict[str, Any]:
    names = [*getattr(item, "__dict__", ()), *getattr(type(item), "__slots__", ())]
    return {name: value for name in names if type(value := getattr(item, name, None)) in (bool, int, float)}


class FoundObject(KeptObject):
    """Its state_dict(), if it has one, and the numbers among its attributes that have changed, such as a count of steps."""

    def __init__(self, item: Any) -> None:
        super().__init__(item)
        self._first = _numbers_of(item)
        self._groups = len(item.param_groups) if isinstance(item, torch.optim.Optimizer) else None

    def state(self) -> Any:
        if self._groups is not None and self._groups != len(self.item.param_groups):
            raise InputError(f"a {type(self.item).__name__} has got a parameter group in the loop; give it to keep()")
        return {"state": self.item.state_dict() if has_state(self.item) else None,
                "numbers": {name: value for name, value in _numbers_of(self.item).items() if value != self._first.get(name)}}

    def load(self, state: Any) -> None:
        if has_state(self.item):
            with keeping_aliases(self.item):
                self.item.load_state_dict(state["state"])
        for name, value in state["numbers"].items():
            setattr(self.item, name, value)


def _holds_its_state(optimizer: Any) -> bool:
    """A wrapper, such as Accelerate's, only shows that of another."""
    return not any(getattr(inner, "state", None) is optimizer.state for inner in wrapped_by(optimizer))


def _differs_between_ranks(optimizer: Any) -> bool:
    """keep() must know of such an optimizer, as it decides which tensors are replicas."""
    return (is_a(optimizer, "ZeroRedundancyOptimizer") or is_a(optimizer, "PostLocalSGDOptimizer")
            or not getattr(optimizer, "averages_gradients", True))


def _may_copy_a_model(item: Any) -> bool:
    """Whether the state_dict() of a kept object may have the values of parameters without their memory."""
    if isinstance(item, (torch.nn.Module, torch.optim.Optimizer, torch.optim.lr_scheduler.LRScheduler, dict, *GENERATORS)):
        return False
    return not type(item).__module__.startswith(("torch.", "accelerate."))


class Found:
    """It watches for new optimizers and schedulers from its construction, in keep(), until close()."""

    def __init__(self, given: Sequence[Any], meshes: Sequence[Any], before_update: Callable[[], None]) -> None:
        self._given, self._meshes, self._before_update = given, meshes, before_update
        self.keepers: dict[str, KeptObject] = {}
        self.of_data: list[KeptObject] = []
        """Those of the keepers that the loading of samples changes."""
        self.optimizers: list[Any] = []
        """All that work on kept parameters, the given ones too."""
        self.must_wait = False
        """Whether the loop has made an optimizer, and has not yet shown that it needs it for one step only."""
        self.made: weakref.WeakSet[Any] = weakref.WeakSet()
        """Since keep(), and then in the current step."""
        self._name_of: NameOf = lambda _: None
        self._covered: set[int] = set()
        self._constants: list[tuple[KeptObject, str, str, int]] = []
        self._embeddings: list[tuple[Embedding, int]] = []
        self._copies: Copies | None = None
        self._variables: Variables | None = None
        self._has_updated = False
        self._refusal: str | None = None
        self._knows_all_kept = not any(map(_may_copy_a_model, given))
        self._hooks = contextlib.ExitStack()
        self._hooks.enter_context(_internals.noting_new_optimizers_and_schedulers(self.made.add))

    def close(self) -> None:
        self._hooks.close()
        self._copies = self._variables = None  # they refer to the variables of the script

    def search(self, name_of: NameOf, of_data: Mapping[str, KeptObject], shapes: Collection[torch.Size]) -> None:
        """When the loop begins. `shapes` are those of the kept tensors."""
        self._name_of = name_of
        self._covered = {id(each) for item in self._given for each in (item, *self._kept_with(item))}
        modules = [part for item in self._given if isinstance(item, torch.nn.Module) for part in item.modules()]
        self._covered |= set(map(id, modules))
        named = self._forgotten()
        if named:  # some may be garbage of an earlier attempt
            named, self.optimizers = [], []
            gc.collect()
            named = self._forgotten()
        counts = collections.Counter(name for name, _ in named)
        for name, item in named:
            if isinstance(item, Embedding):
                self._embeddings.append((item, item.updates()))
            elif is_a(item, "PowerSGDState"):  # it belongs to buckets that a new DistributedDataParallel does not have yet
                if _runtime.rank() == 0:
                    _runtime.warn(f"{name} cannot be kept, so after a failure its compression starts anew")
            elif counts[name] == 1:
                self.keepers[name] = FoundObject(item)
            else:
                self._forbid_changes(FoundObject(item), name, "there are several of its kind; give it to keep()")
        self.of_data = [keeper for keeper in of_data.values() if id(keeper.item) not in self._covered]
        self.keepers.update((name, keeper) for name, keeper in of_data.items() if keeper in self.of_data)
        covered = self._covered | {id(item) for _, item in named} | {id(keeper.item) for keeper in self.of_data}
        self._copies = Copies(covered, set(shapes), name_of)
        self._variables = Variables(covered, sum(shape.numel() for shape in shapes), modules)
        self._hooks.callback(register_optimizer_step_pre_hook(self._note_update).remove)

    def _forbid_changes(self, keeper: KeptObject, name: str, reason: str) -> None:
        """It may be left over from other work, and then does no harm."""
        self._constants.append((keeper, name, reason, checksum(plain(keeper.state(), name, self._meshes))))

    @staticmethod
    def _kept_with(item: Any) -> list[Any]:
        """What the state_dict() of `item` covers. That of an optimizer such as SAM leaves out the one that it wraps."""
        return [inner for inner in wrapped_by(item) if not isinstance(inner, torch.optim.Optimizer)
                or inner.state is getattr(item, "state", None) or is_a(item, "ZeroRedundancyOptimizer")]

    def _first_name(self, parameters: Iterable[torch.Tensor]) -> str | None:
        return next(filter(None, map(self._name_of, parameters)), None)

    def _trained_by(self, optimizer: Any) -> str | None:
        return self._first_name(parameters_of(optimizer)) if hasattr(optimizer, "param_groups") else None

    def _forgotten(self) -> list[tuple[str, Any]]:
        """With their names. One search of the heap."""
        objects = _internals.training_objects(Embedding)
        self.optimizers = [each for each in objects if isinstance(each, torch.optim.Optimizer) and self._trained_by(each)]
        named = [(name, each) for item in objects if id(item) not in self._covered for name, each in self._named(item)]
        parts = {id(inner) for _, item in named for inner in self._kept_with(item)}
        return [(name, item) for name, item in named if id(item) not in parts]

    def _named(self, item: Any) -> Iterator[tuple[str, Any]]:
        """`item`, or the states of its communication hooks, if they belong to this training."""
        kind = type(item).__name__
        if isinstance(item, torch.optim.Optimizer):
            if (parameter := self._trained_by(item)) and _holds_its_state(item) and not _differs_between_ranks(item):
                yield f"the {kind} of {parameter}", item
        elif isinstance(item, torch.nn.parallel.DistributedDataParallel):
            for _, state in _internals.communication_hooks(item):
                has_values = has_state(state) or _numbers_of(state)
                if has_values and id(state) not in self._covered and (parameter := self._first_name(item.parameters())):
                    yield f"the {type(state).__name__} of {parameter}", state
        elif isinstance(item, torch.amp.GradScaler):
            if item.is_enabled():
                yield f"the {kind}", item
        elif is_a(item, "Accelerator"):
            if hasattr(item, "step") and item.gradient_accumulation_steps > 1:
                yield f"the {kind}", item
        elif isinstance(item, (Embedding, torch.optim.swa_utils.AveragedModel)):
            yield f"the {kind}", item
        elif not isinstance(item, torch.nn.Module):  # a scheduler, which need not be one of PyTorch's
            members = getattr(item, "__dict__", {}).values()
            optimizer = next((member for member in members if any(member is each for each in self.optimizers)), None)
            if optimizer is not None:
                yield f"the {kind} of the {type(optimizer).__name__} of {self._trained_by(optimizer)}", item

    def _note_update(self, optimizer: Any, *_: Any) -> None:
        """An error waits for the end of the step, as the script may have left the loop."""
        self._has_updated = True
        self._before_update()
        if id(optimizer) not in self._covered and optimizer not in self.made:
            self._refusal = self._refusal or self._why_it_is_lost(optimizer)

    def _why_it_is_lost(self, optimizer: Any) -> str | None:
        kind = type(optimizer).__name__
        if self._trained_by(optimizer) and optimizer not in self.optimizers:
            return f"a {kind} was made in an earlier step, so a failure would lose it; make it before the loop"
        if self._trained_by(optimizer) and _differs_between_ranks(optimizer):
            return f"the state of a {kind} differs between the ranks, and is not kept; give it to keep()"
        for parameter in parameters_of(optimizer) if self._knows_all_kept else ():
            if self._name_of(parameter) is None and parameter.grad is not None:
                return f"a {kind} trains a parameter of the shape {tuple(parameter.shape)} that is not kept; give its model to keep()"
        return None

    def end_step(self) -> None:
        """InputError if the step has changed what a failure would lose."""
        def new_schedulers() -> list[str]:
            return [type(each).__name__ for each in self.made
                    if not isinstance(each, torch.optim.Optimizer) and self._trained_by(each.optimizer)]

        if self._refusal is not None:
            raise InputError(self._refusal)
        if new_schedulers():
            gc.collect()
            for kind in new_schedulers():
                raise InputError(f"a {kind} was made in the loop, so a failure would lose it; make it before the loop, and step it "
                                 "when its time has come")
        if any(embedding.updates() != updates for embedding, updates in self._embeddings):
            raise InputError("the loop trains an Embedding that is not kept; give it or its model to keep()")
        self.must_wait = not self._has_updated if self.must_wait else any(map(self._trained_by, self.made))
        self._has_updated = False
        self.made.clear()

    def require_constants(self) -> None:
        """InputError if an object has changed that cannot be restored."""
        for keeper, name, reason, first in self._constants:
            if checksum(plain(keeper.state(), name, self._meshes)) != first:
                raise InputError(f"{name} changes in the loop, and {reason}")

    def state(self) -> dict[str, Any]:
        states = {name: keeper.state() for name, keeper in self.keepers.items()}
        states[_COPIES] = self._copies.state() if self._copies else {}
        states[_VARIABLES] = self._variables.state() if self._variables else {}
        return {name: plain(state, name, self._meshes) for name, state in states.items()}

    def load(self, state: Mapping[str, Any] | None, plan: Sequence[Any]) -> None:
        """`state` is None for a checkpoint up to version 3."""
        if state is not None and self._copies is not None:
            self._copies.load(restored(state.get(_COPIES, {})))
        if state is not None and self._variables is not None:
            self._variables.load(restored(state.get(_VARIABLES, {})), plan)
        for name, keeper in list(self.keepers.items()):
            if state is None:
                if _runtime.rank() == 0:
                    _runtime.warn(f"the checkpoint is of a release that did not keep {name}, so that starts anew")
            elif name not in state:
                self._forbid_changes(self.keepers.pop(name), name, "the saved state lacks it; resume with the script that has saved that")
            else:
                try:
                    keeper.load(restored(state[name], self._meshes))
                except (RuntimeError, ValueError, KeyError) as error:
                    raise InputError(f"the saved state does not fit {name}: {' '.join(str(error).split())}") from error
