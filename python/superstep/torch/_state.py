"""All that a Job keeps. A rank's state has two parts: what all ranks have alike, and its own."""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

import torch
from torch.nn.parallel import DistributedDataParallel

from .. import _runtime
from .._runtime import InputError, agree, gather_for
from . import _internals, _shards
from ._attributes import ChangedAttributes
from ._collectives import of_all_ranks
from ._embedding import Embedding, saved_by_job
from ._found import Found
from ._generators import GENERATORS
from ._gradients import PendingGradients
from ._kept_objects import (
    KeptAccelerator,
    KeptDictionary,
    KeptGenerator,
    KeptModule,
    KeptObject,
    KeptOptimizer,
    KeptZeroOptimizer,
    has_state,
    is_a,
    keeping_aliases,
    parameters_of,
)
from ._optimizer import DistributedOptimizer, require_lockstep
from ._tensors import is_distributed
from ._values import checksum, copied, plain, restored, tensors_in

CALL = "Job"


def _tensors_of(module: torch.nn.Module) -> list[tuple[str, torch.Tensor]]:
    return [*module.named_parameters(), *module.named_buffers()]


def _require_states(objects: Mapping[str, Any]) -> None:
    for name, item in objects.items():
        if not has_state(item) and not isinstance(item, (dict, *GENERATORS)) and not is_a(item, "Accelerator"):
            raise InputError(f"{name} cannot be kept: it is no dict, and lacks state_dict() or load_state_dict()")


@dataclasses.dataclass
class _Restored:
    """What is left to do with a saved state when the loop begins."""

    found: Mapping[str, Any] | None
    settings: list[tuple[dict[str, Any], dict[str, Any]]]  # each group of the optimizers, with a copy of its learning rate and the like
    checksums: dict[str, int]  # of the parameters


class Kept:
    """Objects with state_dict() and load_state_dict(), and plain dictionaries, by name. Functions are local, unless they say so."""

    def __init__(self, objects: Mapping[str, Any]) -> None:
        """Collective."""
        agree(CALL, lambda: _require_states(objects))
        items = {name: item.module if isinstance(item, DistributedDataParallel) else item for name, item in objects.items()}
        self.modules = {name: item for name, item in items.items() if isinstance(item, torch.nn.Module)}
        self.optimizers = [item for item in items.values() if isinstance(item, torch.optim.Optimizer)]
        self.distributed = [item for item in self.optimizers if isinstance(item, DistributedOptimizer)]
        self.embeddings = {name: part for prefix, module in self.modules.items()
                           for name, part in module.named_modules(prefix=prefix) if isinstance(part, Embedding)}
        self.is_synchronous = all(optimizer.averages_gradients for optimizer in self.distributed)
        self._parts = [part for module in self.modules.values() for part in module.modules()]
        self.hides_gradients = any(is_a(part, "FSDPModule") for part in self._parts)
        self._forward_passes = 0
        self._hooks = [part.register_forward_pre_hook(self._count_forward_pass) for part in self._parts if is_a(part, "FSDPModule")]
        tensors = [tensor for module in self.modules.values() for _, tensor in _tensors_of(module)]
        self._meshes = list(dict.fromkeys(tensor.device_mesh for tensor in tensors if is_distributed(tensor)))  # type: ignore[attr-defined]
        users = _internals.users_of(set(map(id, tensors)))  # keep() may have been given the model inside of a wrapper
        self.attributes = ChangedAttributes(items, self._meshes)
        self.found: Found | None = None
        self.before_update: Callable[[], None] = lambda: None
        self._restored: _Restored | None = None
        self._stages = {name for name, module in self.modules.items() if any(stage.submod is module for stage in users.stages)}
        replicated = self._replicated_tensors(sorted(items), users)
        self._buffers = [(part, name) for part in self._parts for name, buffer in part.named_buffers(recurse=False)
                         if id(buffer) in replicated]
        untrained = self._untrained_tensors(users) & replicated
        with saved_by_job(self.embeddings.values()):
            self._objects = agree(CALL, lambda: {name: self._keeper(item, replicated, untrained) for name, item in items.items()})
        self._untrained_keys = {name: keeper.untrained_keys for name, keeper in self._objects.items()
                                if isinstance(keeper, KeptModule) and keeper.untrained_keys}
        self._differing: set[str] = set()
        self._unkept: list[torch.Tensor] = []
        self._trained: dict[str, torch.Tensor] = {}
        trained = [*(p for module in self.modules.values() for p in module.parameters()),
                   *(p for optimizer in self.optimizers for p in parameters_of(optimizer))]
        self._parameters = list({id(parameter): parameter for parameter in trained}.values())
        self._first_modes = self._modes()
        self._first_groups = {name: len(item.param_groups) for name, item in items.items() if isinstance(item, torch.optim.Optimizer)}
        inner = [each if _internals.takes_step_hooks(each) else getattr(each, "optimizer", None) for each in self.optimizers]
        self.gradients = PendingGradients(self._parameters, [each for each in inner if _internals.takes_step_hooks(each)])

    def _replicated_tensors(self, names: Sequence[str], users: _internals.Users) -> set[int]:
        """Their ids. Not so are shards, the stages of a pipeline, and what DistributedDataParallel leaves alone. Collective."""
        shapes = {name: [(key, tuple(t.shape)) for key, t in _tensors_of(module)] for name, module in self.modules.items()}
        ranks = gather_for(CALL, (names, {name: checksum(each) for name, each in shapes.items()}))
        if any(other != names for other, _ in ranks):
            raise InputError(f"all ranks keep objects of the same names, not {' and '.join(sorted({str(other) for other, _ in ranks}))}")
        found = {id(tensor) for name, module in self.modules.items() if len({other.get(name) for _, other in ranks}) == 1
                 for _, tensor in _tensors_of(module) if not is_distributed(tensor)}
        shared_buffers = {id(buffer) for optimizer in self.distributed for buffer in optimizer.model.buffers()}
        for wrapper in users.wrappers:
            is_of_all = wrapper.process_group.size() == _runtime.size()
            found -= {id(t) for key, t in _tensors_of(wrapper.module) if not is_of_all or key in wrapper.parameters_to_ignore}
            shared_buffers |= set(map(id, wrapper.module.buffers())) if wrapper.broadcast_buffers else set()
        for optimizer in self.optimizers:
            if is_a(optimizer, "PostLocalSGDOptimizer"):
                found -= set(map(id, parameters_of(optimizer)))
        found -= {id(t) for stage in users.stages for _, t in _tensors_of(stage.submod)}
        return found - ({id(buffer) for module in self.modules.values() for buffer in module.buffers()} - shared_buffers)

    def _untrained_tensors(self, users: _internals.Users) -> set[int]:
        """The ids of those in modules that no optimizer trains, such as a moving average. Collective."""
        modules = {name: part for prefix, module in self.modules.items() for name, part in module.named_modules(prefix=prefix)
                   if part is module or is_a(part, "AveragedModel")}

        def trained_by(optimizers: Sequence[Any]) -> set[str]:
            trained = {id(p) for each in optimizers if hasattr(each, "param_groups") for p in parameters_of(each)}
            mine = {name for name, module in modules.items() if any(id(p) in trained for p in module.parameters())}
            return set().union(*gather_for(CALL, mine))

        names = trained_by(self.optimizers)
        if any(gather_for(CALL, bool(modules.keys() - names))):  # keep() need not be given the optimizer
            names |= trained_by(users.optimizers)
        if not names and not self.optimizers:  # the script updates its models itself
            names = {name for name, module in modules.items() if not is_a(module, "AveragedModel")}
        return {id(tensor) for name, module in modules.items() if name not in names for _, tensor in _tensors_of(module)}

    @staticmethod
    def _keeper(item: Any, replicated: set[int], untrained: set[int]) -> KeptObject:
        if isinstance(item, dict):
            return KeptDictionary(item)
        if isinstance(item, GENERATORS):
            return KeptGenerator(item)
        if is_a(item, "Accelerator"):
            return KeptAccelerator(item)
        if isinstance(item, torch.nn.Module):
            return KeptModule(item, replicated, untrained)
        if is_a(item, "ZeroRedundancyOptimizer"):
            return KeptZeroOptimizer(item)
        if isinstance(item, torch.optim.Optimizer) and getattr(item, "averages_gradients", True):
            return KeptOptimizer(item, replicated)
        return KeptObject(item)

    def _names_of_parameters(self) -> Callable[[torch.Tensor], str | None]:
        """Gives None for one that is not kept."""
        held = {id(p): name for prefix, module in sorted(self.modules.items()) for name, p in module.named_parameters(prefix)}
        with saved_by_job(self.embeddings.values()):
            memory = {tensor.data_ptr(): place for name, keeper in sorted(self._objects.items()) if not isinstance(keeper, KeptModule)
                      for place, tensor in tensors_in(keeper.state(), name) if not is_distributed(tensor) and not tensor.is_sparse}
        return lambda p: held.get(id(p)) or (None if is_distributed(p) else memory.get(p.data_ptr()))

    def watch(self) -> None:
        """For a job that can recover. InputError if an optimizer trains what is not kept: now, or from state() once it is unfrozen."""
        name_of = self._names_of_parameters()
        self._unkept = [p for p in self._parameters if name_of(p) is None]
        self._require_unkept_frozen()
        self.found = Found([keeper.item for keeper in self._objects.values()], self._meshes, self._prepare_update)

    def _require_unkept_frozen(self) -> None:
        for parameter in self._unkept:
            if parameter.requires_grad:
                raise InputError(f"an optimizer trains a parameter of the shape {tuple(parameter.shape)} that is not kept; "
                                 "give its model to keep()")

    def begin_loop(self, of_data: Mapping[str, KeptObject], plan: Sequence[Any]) -> None:
        """Finds what else takes part in training, and restores it. `of_data` are the generators and counters of the data set."""
        if self.found is None:
            return
        tensors = [*self._parameters, *(buffer for module in self.modules.values() for buffer in module.buffers())]
        self.found.search(self._names_of_parameters(), of_data, [tensor.shape for tensor in tensors])
        trained = {id(p) for optimizer in self.found.optimizers for p in parameters_of(optimizer)}
        if not self.hides_gradients:  # FSDP2 exchanges parameters itself
            self._trained = {name: parameter for prefix, module in self.modules.items()
                             for name, parameter in module.named_parameters(prefix) if id(parameter) in trained}
        if self._restored is not None:
            for name, now in self._checksums_of_parameters().items():
                if now != self._restored.checksums.get(name, now):
                    raise InputError(f"the script has changed {name} after keep() had restored it; do that before keep(), or only if "
                                     "job.step is 0")
            self.found.load(self._restored.found, plan)
            has_new_scheduler = any(not isinstance(each, torch.optim.Optimizer) for each in self.found.made)
            if has_new_scheduler and self._restored.found is not None:  # its constructor has set the learning rate
                for group, settings in self._restored.settings:
                    group.update(settings)
            self._restored = None
        self.attributes.check_structures(is_due=False)
        self.found.made.clear()

    def _checksums_of_parameters(self) -> dict[str, int]:
        return {name: checksum(plain(parameter.detach(), name, self._meshes))
                for prefix, module in self.modules.items() for name, parameter in module.named_parameters(prefix)}

    @property
    def is_trained(self) -> bool:
        """Whether work on a batch leaves traces in gradients or rows."""
        return bool(self.optimizers or self.embeddings or (self.found and self.found.optimizers))

    def _count_forward_pass(self, *_: Any) -> None:
        self._forward_passes += 1

    def hidden_work(self) -> int:
        """Grows with the passes that need not change a gradient: of FSDP2 and of an Embedding."""
        return self._forward_passes + sum(embedding.updates() for embedding in self.embeddings.values())

    def _prepare_update(self) -> None:
        self.attributes.check_structures(is_due=True)
        self.gradients.note_update()
        self.before_update()

    def end_step(self) -> None:
        """InputError if the step has changed what a failure would lose."""
        if self.found is not None:
            self.attributes.check_structures(is_due=not self.found.optimizers)
            self.found.end_step()

    def require_restorable(self) -> None:
        """The checks that cost too much for every step. Between two steps."""
        if self.found is None:
            return
        self.found.require_constants()
        held = {id(p) for module in self.modules.values() for p in module.parameters()}
        for name, parameter in self._trained.items():
            if id(parameter) not in held:
                raise InputError(f"the loop has replaced {name}, which an optimizer trains, and a failure would undo that; "
                                 "change its values in place")

    def compare_untrained(self, state: Mapping[str, Any], when: str) -> None:
        """Warns once of each such module that differs between the ranks. Collective."""
        if _runtime.size() == 1:
            return
        mine = {name: checksum([state["objects"][name][key] for key in keys])
                for name, keys in self._untrained_keys.items() if name not in self._differing}
        ranks = gather_for(CALL, mine)
        for name in mine:
            if len({other.get(name) for other in ranks}) > 1:
                self._differing.add(name)
                if _runtime.rank() == 0:
                    _runtime.warn(f"{name} differs between the ranks {when}, in tensors that no optimizer trains; each rank keeps its own")

    def add_untrained(self, own: Mapping[str, Any], first: Mapping[str, Any]) -> None:
        """Completes a rank's own part from that of rank 0: release 0.4.0 saved untrained modules only once."""
        for name in self._untrained_keys:
            for key in first["objects"][name].keys() & self._untrained_keys[name]:
                own["objects"][name].setdefault(key, first["objects"][name][key])

    def holds(self, item: Any) -> bool:
        return any(keeper.item is item for keeper in self._objects.values())

    @contextmanager
    def unchanged(self) -> Iterator[None]:
        """Around a probe of the data or the replay of a sampler, which may be kept or have a kept generator."""
        keepers = [keeper for keeper in self._objects.values() if not isinstance(keeper.item, (torch.nn.Module, torch.optim.Optimizer))]
        keepers += self.found.of_data if self.found else []
        with saved_by_job(self.embeddings.values()):
            states = [copied(plain(keeper.state(), "a state", self._meshes)) for keeper in keepers]
            yield
            for keeper, state in zip(keepers, states):
                if checksum(plain(keeper.state(), "a state", self._meshes)) != checksum(state):
                    keeper.load(restored(state, self._meshes))

    def close(self) -> None:
        self.gradients.close()
        for hook in self._hooks:
            hook.remove()
        if self.found is not None:
            self.found.close()

    def meet(self) -> None:
        """Where the ranks have different models, all get the one that has been learnt. Collective."""
        for optimizer in self.distributed:
            if optimizer.averages_gradients:
                require_lockstep()
            else:
                optimizer.synchronize()

    def share_buffers(self) -> None:
        """All ranks get those of rank 0, as DistributedDataParallel would give them. Collective."""
        buffers = [getattr(part, name) for part, name in self._buffers]
        of_all_ranks().broadcast_all([buffer for buffer in buffers if buffer is not None and not buffer.is_sparse])

    def _modes(self) -> list[bool]:
        return [*(part.training for part in self._parts), *(parameter.requires_grad for parameter in self._parameters)]

    def _added_groups(self) -> dict[str, list[list[int]]]:
        """What add_param_group() has given each optimizer since keep(), as places of parameters."""
        added = {name: self._objects[name].item.param_groups[first:] for name, first in self._first_groups.items()}
        if not any(added.values()):
            return {}
        places = {id(parameter): place for place, parameter in enumerate(self._parameters)}
        if any(id(p) not in places for groups in added.values() for group in groups for p in group["params"]):
            raise InputError("an optimizer has got a parameter that no model had in keep(), and that cannot be restored")
        return {name: [[places[id(p)] for p in group["params"]] for group in groups] for name, groups in added.items()}

    def add_groups(self, state: Mapping[str, Any]) -> None:
        """Gives the optimizers those of a saved state, as far as they lack them."""
        for name, groups in state.get("groups", {}).items():
            if name in self._first_groups:
                optimizer = self._objects[name].item
                for places in groups[len(optimizer.param_groups) - self._first_groups[name]:]:
                    optimizer.add_param_group({"params": [self._parameters[place] for place in places]})

    def state(self) -> dict[str, Any]:
        """As plain values, which share the memory of tensors. InputError for what could not be restored."""
        self._require_unkept_frozen()
        with saved_by_job(self.embeddings.values()):
            objects = {name: plain(keeper.state(), name, self._meshes) for name, keeper in self._objects.items()}
        return {"objects": objects,
                "found": self.found.state() if self.found else {},
                "structures": self.attributes.structures(),
                "gradients": plain(self.gradients.state(), "a gradient", self._meshes),
                "attributes": self.attributes.state(),
                "replaced": {name: list(keeper.originals.replaced()) for name, keeper in self._objects.items()
                             if isinstance(keeper, KeptDictionary)},
                "groups": self._added_groups(),
                "modes": {place: mode for place, mode in enumerate(self._modes()) if mode != self._first_modes[place]}}

    def checksum_of_work(self, state: Mapping[str, Any]) -> int:
        """Without what the loading of a batch may change."""
        objects = {name: each for name, each in state["objects"].items()
                   if not (self.is_trained and isinstance(self._objects[name], KeptGenerator))}
        return checksum({**state, "objects": objects, "found": None})

    def split(self, state: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
        """The replicated part, and the rank's own."""
        if set(state["objects"]) != set(self._objects):
            raise InputError(f"the saved state has {', '.join(state['objects'])}, and the job keeps {', '.join(self._objects)}")
        parts = {name: keeper.split(state["objects"][name]) for name, keeper in self._objects.items()}
        own = {"objects": {name: part[1] for name, part in parts.items()}, "found": state.get("found"),
               **{key: state.get(key, {}) for key in ("gradients", "groups", "modes", "attributes", "replaced", "structures")}}
        return {name: part[0] for name, part in parts.items()}, own

    def load(self, replicated: Mapping[str, Any], own: Mapping[str, Any]) -> None:
        self.add_groups(own)
        for name, keeper in self._objects.items():
            try:
                state = restored(keeper.joined(replicated[name], own["objects"][name]), self._meshes)
                if isinstance(keeper, KeptDictionary):
                    keeper.fill(state, own.get("replaced", {}).get(name))
                else:
                    with saved_by_job(self.embeddings.values()), keeping_aliases(keeper.item):
                        keeper.load(state)
            except (RuntimeError, ValueError, KeyError) as error:
                raise InputError(f"the saved state does not fit {name}: {' '.join(str(error).split())}") from error
        self.attributes.load(own.get("attributes", {}))
        for place, mode in own["modes"].items():
            if place < len(self._parts):
                self._parts[place].training = mode
            else:
                self._parameters[place - len(self._parts)].requires_grad_(mode)
        self.gradients.load(restored(own["gradients"], self._meshes))
        self.attributes.await_structures(own.get("structures", {}))
        settings = [(group, copy.deepcopy({key: value for key, value in group.items() if key != "params"}))
                    for optimizer in self.optimizers for group in optimizer.param_groups]
        self._restored = _Restored(own.get("found"), settings, self._checksums_of_parameters())

    def own_among(self, owns: Sequence[Mapping[str, Any]], former_rank: int, differing: list[str]) -> dict[str, Any]:
        """This rank's own part, from those of another number of ranks. `differing` gets what it takes from one of them."""
        objects = {}
        for name, keeper in self._objects.items():
            states = [own["objects"][name] for own in owns]
            if isinstance(keeper, KeptZeroOptimizer):
                objects[name] = {**states[0], "state": {place: item for state in states for place, item in state["state"].items()}}
                continue
            lost: list[str] = []
            inherits = name in self._untrained_keys and _runtime.rank() == 0  # rank 0 alone may update an average
            objects[name] = _redistributed(states, 0 if inherits else former_rank, name, lost)
            if lost and name in self._stages:
                raise InputError(f"{name} is a stage of a pipeline of {len(owns)} ranks, and cannot go on with {_runtime.size()}; "
                                 "keep the number of ranks, as --spares does")
            if not isinstance(keeper.item, DistributedOptimizer):  # whose ranks may well differ
                differing += lost
        attributes = _redistributed([own.get("attributes", {}) for own in owns], former_rank, "attributes", differing)
        found = _redistributed([own.get("found") for own in owns], former_rank if _runtime.rank() else 0, "found", differing)
        places = sorted({place for own in owns for place in own["gradients"]})
        gradients = {place: _mean_gradient([own["gradients"].get(place) for own in owns]) for place in places}
        return {**owns[former_rank], "objects": objects, "gradients": gradients, "attributes": attributes, "found": found}

    def facts(self) -> dict[str, Any]:
        """For the live view and the metrics."""
        inner = [getattr(optimizer, "optimizer", optimizer) for optimizer in self.optimizers]
        return {"model": ", ".join(type(module).__name__ for module in self.modules.values()),
                "parameters": sum(p.numel() for module in self.modules.values() for p in module.parameters()),
                "strategy": self.distributed[0].strategy if self.distributed else "DistributedDataParallel",
                "optimizer": type(inner[0]).__name__ if inner else "",
                "learning_rate": float(inner[0].param_groups[0].get("lr", 0)) if inner else 0}


def _redistributed(values: Sequence[Any], former_rank: int, where: str, differing: list[str]) -> Any:
    first = values[0]
    if all(_shards.is_shard(value) for value in values):
        return _shards.resharded(values)
    if all(isinstance(value, dict) and _shards.KIND not in value and value.keys() == first.keys() for value in values):
        return {key: _redistributed([value[key] for value in values], former_rank, f"{where}[{key!r}]", differing) for key in first}
    if len({checksum(value) for value in values}) > 1:
        differing.append(where)
    return values[former_rank]


def _mean_gradient(gradients: Sequence[Any]) -> Any:
    """Ranks that average what they have accumulated then get the same mean."""
    present = [gradient for gradient in gradients if gradient is not None]
    if _shards.is_shard(present[0]):
        return _shards.resharded(present)
    if len({checksum(gradient) for gradient in gradients}) == 1:
        return present[0]
    return sum(present[1:], present[0]) / len(gradients)
