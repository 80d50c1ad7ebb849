"""The backend "superstep" of torch.distributed."""

from __future__ import annotations

import datetime
import functools
from typing import Any, Callable

import torch
import torch.distributed as dist
from torch import Tensor

from .. import _runtime
from .._runtime import InputError
from . import _background, _transfers
from ._collectives import Collectives
from ._tensors import require_cpu

NAME = "superstep"
_OPERATIONS = {"SUM": "sum", "AVG": "average", "PRODUCT": "product", "MIN": "min", "MAX": "max", "BAND": "bit_and",
               "BOR": "bit_or", "BXOR": "bit_xor"}
_OF_SHORT_FORMS = (Tensor, dist.ReduceOp, dist.ReduceOp.RedOpType, datetime.timedelta)
_KEEPS_WORK_ALIVE = torch.__version__ >= "2.7"  # the C++ of earlier versions may drop a Work of Python while it uses it
reproducible = False  # new groups add in the order of the ranks, whatever the buckets


def _operation_of(options: Any) -> str:
    name = "SUM" if options is None else options.reduceOp.op.name
    if name not in _OPERATIONS:
        raise InputError(f"superstep has no ReduceOp.{name}; it has {', '.join(_OPERATIONS)}")
    return _OPERATIONS[name]


def _options_for(options: Any, root: int) -> Any:
    options.rootRank = root
    return options


def _with_short_forms(method: Callable[..., Any]) -> Callable[..., Any]:
    """Such as allreduce(tensor, ReduceOp.MAX). The base class turns them into lists and options, and calls the method again."""
    @functools.wraps(method)
    def call(group: Any, *arguments: Any, **keywords: Any) -> Any:
        if set(keywords) - {"opts"} or any(isinstance(each, _OF_SHORT_FORMS) for each in arguments):
            return getattr(dist.ProcessGroup, method.__name__)(group, *arguments, **keywords)
        return method(group, *arguments, **keywords)

    return call


class ProcessGroup(dist.ProcessGroup):
    """Names and arguments are those of torch.distributed.ProcessGroup."""

    def __init__(self, rank: int, collectives: Collectives, name: str) -> None:
        super().__init__(rank, collectives.size)
        self._collectives, self._name = collectives, name
        self._calls = _background.CallQueue()

    def getBackendName(self) -> str:
        return NAME

    @property
    def group_name(self) -> str:
        return self._name

    @property
    def _device_types(self) -> list[torch.device]:
        return [torch.device("cpu")]

    def shutdown(self) -> None:
        self._calls.close()
        self._collectives.close()

    def _run(self, options: Any, call: Callable[[], Any], result: list[Tensor], inputs: Any = ()) -> Any:
        for tensor in (*result, *inputs):
            require_cpu(tensor)

        def work() -> list[Tensor]:
            call()
            return result

        if getattr(options, "asyncOp", True) and _KEEPS_WORK_ALIVE:
            return self._calls.start(work)
        return self._calls.now(work)

    @_with_short_forms
    def allreduce(self, tensors: list[Tensor], opts: Any = None) -> Any:
        operation = _operation_of(opts)
        return self._run(opts, lambda: [self._collectives.all_reduce(tensor, operation) for tensor in tensors], tensors)

    allreduce_coalesced = allreduce

    def reduce(self, tensors: Any, opts: Any = None, op: Any = dist.ReduceOp.SUM, *, root: int = 0) -> Any:
        if isinstance(tensors, Tensor):  # the base class does not pass on the short forms of reduce, gather and scatter
            tensors, opts = [tensors], _options_for(dist.ReduceOptions(), opts or root)
            opts.reduceOp = op
        is_root = self.rank() == (opts.rootRank if opts else 0)
        return self.allreduce(tensors if is_root else [tensor.clone() for tensor in tensors], opts)

    @_with_short_forms
    def broadcast(self, tensors: list[Tensor], opts: Any = None) -> Any:
        root = opts.rootRank if opts else 0
        return self._run(opts, lambda: [self._collectives.broadcast(tensor, root) for tensor in tensors], tensors)

    @_with_short_forms
    def barrier(self, opts: Any = None) -> Any:
        return self._run(opts, lambda: self._collectives.all_reduce(torch.zeros(1, dtype=torch.int8)), [])

    @_with_short_forms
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

        return self._run(opts, gather, [part for parts in outputs for part in parts], inputs)

    def allgather_coalesced(self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any = None) -> Any:
        if len(outputs) != self.size() or any(len(parts) != len(inputs) for parts in outputs):
            raise InputError(f"invalid output size: each of {self.size()} ranks brings {len(inputs)} tensors")
        return self.allgather([list(parts) for parts in zip(*outputs)], inputs, opts)

    def allgather_into_tensor_coalesced(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Any:
        return self._run(opts, lambda: list(map(self._collectives.all_gather, outputs, inputs)), outputs, inputs)

    def _allgather_base(self, output: Tensor, given: Tensor, opts: Any = None) -> Any:
        return self.allgather_into_tensor_coalesced([output], [given], opts)

    def reduce_scatter_tensor_coalesced(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Any:
        operations = [_operation_of(opts)] * len(outputs)
        return self._run(opts, lambda: list(map(self._collectives.reduce_scatter, outputs, inputs, operations)), outputs, inputs)

    def _reduce_scatter_base(self, output: Tensor, given: Tensor, opts: Any = None) -> Any:
        return self.reduce_scatter_tensor_coalesced([output], [given], opts)

    @_with_short_forms
    def reduce_scatter(self, outputs: list[Tensor], inputs: list[list[Tensor]], opts: Any = None) -> Any:
        if all(len({part.shape for part in parts}) == 1 for parts in inputs):
            return self.reduce_scatter_tensor_coalesced(outputs, [torch.stack(parts) for parts in inputs], opts)
        operation = _operation_of(opts)

        def reduce_each() -> None:
            for output, parts in zip(outputs, inputs):
                sums = [self._collectives.all_reduce(part.clone(), operation) for part in parts]
                output.copy_(sums[self.rank()].view(output.shape))

        return self._run(opts, reduce_each, outputs)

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

    def gather(self, outputs: Any, inputs: Any, opts: Any = None, *, root: int = 0) -> Any:
        if isinstance(inputs, Tensor):
            outputs, inputs, opts = [outputs], [inputs], _options_for(dist.GatherOptions(), opts or root)
        opts = opts or dist.GatherOptions()
        parts = outputs[0] if self.rank() == opts.rootRank else self._only_at(-1, inputs[0])
        return self.alltoall(parts, self._only_at(opts.rootRank, inputs[0]), opts)

    def scatter(self, outputs: Any, inputs: Any, opts: Any = None, *, root: int = 0) -> Any:
        if isinstance(outputs, Tensor):
            outputs, inputs, opts = [outputs], [inputs], _options_for(dist.ScatterOptions(), opts or root)
        opts = opts or dist.ScatterOptions()
        parts = inputs[0] if self.rank() == opts.rootRank else self._only_at(-1, outputs[0])
        return self.alltoall(self._only_at(opts.rootRank, outputs[0]), parts, opts)

    def _transfer(self, sends: bool, tensors: list[Tensor], peer: int, tag: int) -> _transfers.Transfer:
        if len(tensors) != 1 or tag < 0:
            raise InputError("send and recv take a single tensor, and a tag that is not negative")
        return self._collectives.start_transfer(sends, tensors[0], peer, _transfers.FIRST_TAG_OF_USERS + tag)

    def send(self, tensors: list[Tensor], dstRank: int, tag: int) -> Any:
        return self._transfer(True, tensors, dstRank, tag)

    def recv(self, tensors: list[Tensor], srcRank: int, tag: int) -> Any:
        if srcRank < 0:
            raise InputError(f"there is no rank {srcRank}")
        return self._transfer(False, tensors, srcRank, tag)

    def recv_anysource(self, tensors: list[Tensor], tag: int) -> Any:
        return self._transfer(False, tensors, -1, tag)

    def monitored_barrier(self, timeout: datetime.timedelta | float | None = None, wait_all_ranks: bool = False) -> None:
        seconds = self._collectives.timeout if timeout is None else _seconds_of(timeout)
        _transfers.monitored_barrier(self._collectives.start_transfer, self.rank(), self.size(), seconds, wait_all_ranks)


def _seconds_of(timeout: datetime.timedelta | float) -> float:
    return timeout.total_seconds() if isinstance(timeout, datetime.timedelta) else float(timeout)


def _create(given: Any, _: Any) -> ProcessGroup:
    ranks = list(given.global_ranks_in_group)
    if not ranks:  # a script that starts over with a new default group has dealt with them
        _runtime.unreported_errors.clear()
    if not ranks and (given.group_rank, given.group_size) != (_runtime.rank(), _runtime.size()):
        raise InputError(f"PyTorch takes this process for rank {given.group_rank} of {given.group_size}, and MPI for rank "
                         f"{_runtime.rank()} of {_runtime.size()}: start it by mpirun or srun, and name no rank")
    return ProcessGroup(given.group_rank, Collectives(ranks, _seconds_of(given.timeout), reproducible), given.group_id)


def register() -> None:
    """Adds the backend. dist.monitored_barrier() refuses all but Gloo by their names, so it is wrapped."""
    dist.Backend.register_backend(NAME, _create, extended_api=True, devices=["cpu"])
    of_pytorch = dist.monitored_barrier

    @functools.wraps(of_pytorch)
    def monitored_barrier(group: Any = None, timeout: Any = None, wait_all_ranks: bool = False) -> Any:
        chosen = dist.group.WORLD if group is None else group
        if isinstance(chosen, ProcessGroup):
            return chosen.monitored_barrier(timeout, wait_all_ranks)
        return of_pytorch(group, timeout, wait_all_ranks)

    dist.monitored_barrier = dist.distributed_c10d.monitored_barrier = monitored_barrier
