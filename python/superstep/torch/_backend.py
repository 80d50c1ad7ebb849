"""The backend "superstep" of torch.distributed."""

from __future__ import annotations

import datetime
import importlib
import os
from collections.abc import Iterator
from typing import Any, Callable, NoReturn

import torch
import torch.distributed as dist
from torch import Tensor

from .. import _runtime
from .._runtime import InputError
from . import _background
from ._collectives import Collectives, require_cpu

NAME = "superstep"
_OPERATIONS = {"SUM": "sum", "AVG": "average", "PRODUCT": "product", "MIN": "min", "MAX": "max", "BAND": "bit_and",
               "BOR": "bit_or"}
_KEEPS_WORK_ALIVE = torch.__version__ >= "2.7"  # the C++ of earlier versions may drop a Work of Python while it uses it
reproducible = False  # new groups add in the order of the ranks, whatever the buckets


def _operation_of(options: Any) -> str:
    name = "SUM" if options is None else options.reduceOp.op.name
    if name not in _OPERATIONS:
        raise InputError(f"superstep has no ReduceOp.{name}; it has {', '.join(_OPERATIONS)}")
    return _OPERATIONS[name]


def _refusal(name: str) -> Callable[..., NoReturn]:
    def refuse(*_: Any, **__: Any) -> NoReturn:
        raise InputError(f"the backend superstep has collectives only, and no {name}")

    return refuse


class ProcessGroup(dist.ProcessGroup):
    """Names and arguments are those of torch.distributed.ProcessGroup."""

    def __init__(self, rank: int, collectives: Collectives, name: str) -> None:
        super().__init__(rank, collectives.size)
        self._collectives, self._name = collectives, name

    def getBackendName(self) -> str:
        return NAME

    @property
    def group_name(self) -> str:
        return self._name

    def shutdown(self) -> None:
        _background.wait()
        self._collectives.close()

    def _run(self, options: Any, call: Callable[[], Any], result: list[Tensor], inputs: Any = ()) -> Any:
        for tensor in (*result, *inputs):
            require_cpu(tensor)

        def work() -> list[Tensor]:
            call()
            return result

        if getattr(options, "asyncOp", True) and _KEEPS_WORK_ALIVE:
            return _background.start(work)
        return _background.now(work)

    def allreduce(self, tensors: list[Tensor], opts: Any = None) -> Any:
        operation = _operation_of(opts)

        def reduce() -> None:
            for tensor in tensors:
                dense = self._collectives.all_reduce(tensor.to_dense(), operation)
                if tensor.is_sparse:
                    tensor.copy_(dense.to_sparse(tensor.sparse_dim()))

        return self._run(opts, reduce, tensors)

    allreduce_coalesced = allreduce

    def reduce(self, tensors: list[Tensor], opts: Any = None) -> Any:
        is_root = self.rank() == (opts.rootRank if opts else 0)
        return self.allreduce(tensors if is_root else [tensor.clone() for tensor in tensors], opts)

    def broadcast(self, tensors: list[Tensor], opts: Any = None) -> Any:
        root = opts.rootRank if opts else 0
        return self._run(opts, lambda: [self._collectives.broadcast(tensor, root) for tensor in tensors], tensors)

    def barrier(self, opts: Any = None) -> Any:
        return self._run(opts, lambda: self._collectives.all_reduce(torch.zeros(1, dtype=torch.int8)), [])

    def allgather(self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any = None) -> Any:
        def gather() -> None:
            for parts, mine in zip(outputs, inputs):
                if len(parts) != self.size() or any(part.numel() != mine.numel() for part in parts):
                    self._collectives.exchange(parts, [mine] * self.size())
                    continue
                whole = mine.new_empty(self.size(), mine.numel())
                self._collectives.all_gather(whole, mine)
                for part, row in zip(parts, whole):
                    part.copy_(row.view(part.shape))

        return self._run(opts, gather, outputs[0], inputs)

    def allgather_into_tensor_coalesced(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Any:
        return self._run(opts, lambda: list(map(self._collectives.all_gather, outputs, inputs)), outputs, inputs)

    def _allgather_base(self, output: Tensor, given: Tensor, opts: Any = None) -> Any:
        return self.allgather_into_tensor_coalesced([output], [given], opts)

    def reduce_scatter_tensor_coalesced(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Any:
        operations = [_operation_of(opts)] * len(outputs)
        return self._run(opts, lambda: list(map(self._collectives.reduce_scatter, outputs, inputs, operations)), outputs, inputs)

    def _reduce_scatter_base(self, output: Tensor, given: Tensor, opts: Any = None) -> Any:
        return self.reduce_scatter_tensor_coalesced([output], [given], opts)

    def reduce_scatter(self, outputs: list[Tensor], inputs: list[list[Tensor]], opts: Any = None) -> Any:
        if any(len({part.numel() for part in parts}) > 1 for parts in inputs):
            raise InputError("reduce_scatter takes parts of one size")
        return self.reduce_scatter_tensor_coalesced(outputs, [torch.stack(parts) for parts in inputs], opts)

    def alltoall(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Any:
        return self._run(opts, lambda: self._collectives.exchange(outputs, inputs), outputs, inputs)

    def alltoall_base(self, output: Tensor, given: Tensor, output_sizes: list[int], input_sizes: list[int],
                      opts: Any = None) -> Any:
        if not output_sizes and not input_sizes:
            return self._run(opts, lambda: self._collectives.all_to_all(output, given), [output], [given])
        parts = [whole.detach().split(sizes or len(whole) // self.size())
                 for whole, sizes in ((output, output_sizes), (given, input_sizes))]
        return self._run(opts, lambda: self._collectives.exchange(*parts), [output], [given])

    def _only_at(self, root: int, tensor: Tensor) -> list[Tensor]:
        return [tensor if rank == root else tensor.new_empty(0) for rank in range(self.size())]

    def gather(self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any) -> Any:
        parts = outputs[0] if self.rank() == opts.rootRank else self._only_at(-1, inputs[0])
        return self.alltoall(parts, self._only_at(opts.rootRank, inputs[0]), opts)

    def scatter(self, outputs: list[Tensor], inputs: list[list[Tensor]], opts: Any) -> Any:
        parts = inputs[0] if self.rank() == opts.rootRank else self._only_at(-1, outputs[0])
        return self.alltoall(self._only_at(opts.rootRank, outputs[0]), parts, opts)

    send, recv, recv_anysource = _refusal("send"), _refusal("recv"), _refusal("recv")


def _create(given: Any, _: Any) -> ProcessGroup:
    ranks = list(given.global_ranks_in_group)
    if not ranks:  # a script that starts over with a new default group has dealt with them
        _runtime.unreported_errors.clear()
    if not ranks and (given.group_rank, given.group_size) != (_runtime.rank(), _runtime.size()):
        raise InputError(f"PyTorch takes this process for rank {given.group_rank} of {given.group_size}, and MPI for rank "
                         f"{_runtime.rank()} of {_runtime.size()}: start it by mpirun or srun, and name no rank")
    timeout = given.timeout.total_seconds() if isinstance(given.timeout, datetime.timedelta) else float(given.timeout)
    return ProcessGroup(given.group_rank, Collectives(ranks, timeout, reproducible), given.group_id)


class LocalStore(dist.Store):
    """Ranks meet by MPI. Another backend would wait here for ever."""

    def _refuse(self, *_: Any) -> NoReturn:
        raise InputError("only the backend superstep starts without an address; set MASTER_ADDR and MASTER_PORT for others")

    set = get = add = wait = check = compare_set = delete_key = num_keys = _refuse


STORE = LocalStore()  # C++ does not keep it alive


def register() -> None:
    """Adds the backend, and lets env:// take rank and size from MPI where the environment has none."""
    handlers = importlib.import_module("torch.distributed.rendezvous")._rendezvous_handlers
    of_pytorch = handlers["env"]

    def meet(url: str, **options: Any) -> Iterator[tuple[Any, int, int]]:
        has_rank = "RANK" in os.environ or "rank=" in url
        if has_rank and "MASTER_ADDR" in os.environ:
            yield from of_pytorch(url, **options)
            return
        named = dict(pair.split("=") for pair in url.partition("?")[2].split("&") if pair)
        yield STORE, int(named.get("rank", _runtime.rank())), int(named.get("world_size", _runtime.size()))

    handlers["env"] = meet
    dist.Backend.register_backend(NAME, _create, extended_api=True, devices=["cpu"])
