"""Superstep's collectives on tensors. Contiguous ones are used where they are."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

import torch

from .. import _native, _runtime  # type: ignore[attr-defined]
from .._runtime import InputError

_TYPES = {torch.float16: "f16", torch.bfloat16: "bf16", torch.float32: "f32", torch.float64: "f64", torch.int8: "i8",
          torch.int16: "i16", torch.int32: "i32", torch.int64: "i64", torch.uint8: "u8", torch.bool: "u8"}
_OF_TRUTHS = {"sum": "max", "product": "min"}


def require_cpu(tensor: torch.Tensor, what: str = "a tensor") -> None:
    """InputError for any other device."""
    if tensor.device.type != "cpu":
        raise InputError(f"superstep works on the CPU only, and {what} is on {tensor.device}")


def require_plain(tensor: torch.Tensor, what: str = "a tensor") -> None:
    """InputError unless it is dense and on the CPU."""
    require_cpu(tensor, what)
    if tensor.layout != torch.strided:
        raise InputError(f"{what} is sparse, and must be dense here")


def _plain(tensor: torch.Tensor) -> torch.Tensor:
    require_plain(tensor)
    return tensor.resolve_conj().resolve_neg().contiguous()


@contextmanager
def _written(tensor: torch.Tensor) -> Iterator[torch.Tensor]:
    plain = _plain(tensor)
    yield plain
    if plain is not tensor:
        tensor.copy_(plain)


def _reduction(tensor: torch.Tensor, operation: str) -> tuple[int, str, str]:
    """Elements, their type, and the operation on them."""
    if tensor.is_complex() and operation in ("sum", "average"):
        return _reduction(torch.view_as_real(tensor), operation)
    if tensor.dtype not in _TYPES or (tensor.dtype == torch.bool and operation == "average"):
        raise InputError(f"there is no {operation} of {tensor.dtype}")
    if tensor.dtype == torch.bool:
        operation = _OF_TRUTHS.get(operation, operation)
    return tensor.numel(), _TYPES[tensor.dtype], operation


class Collectives:
    """Of some ranks, or all. Every function is collective over these."""

    def __init__(self, ranks: Sequence[int] = (), timeout: float = 600, reproducible: bool = False) -> None:
        self.size = len(ranks) or _runtime.size()
        _runtime.wait_for_earlier_calls()
        with _runtime._lock:
            self._native = _native.Group(_runtime.runtime(), list(ranks), timeout, reproducible)

    def close(self) -> None:
        with _runtime._lock:
            self._native.close()

    def _require_parts(self, whole: torch.Tensor, part: torch.Tensor, parts: int) -> None:
        if whole.numel() != part.numel() * parts or whole.dtype != part.dtype:
            raise InputError(f"{whole.numel()} elements of {whole.dtype} are not {parts} times {part.numel()} of {part.dtype}")

    def all_reduce(self, tensor: torch.Tensor, operation: str = "sum") -> torch.Tensor:
        with _written(tensor) as data, _runtime._lock:
            self._native.all_reduce(data.data_ptr(), *_reduction(data, operation))
        return tensor

    def reduce_scatter(self, part: torch.Tensor, whole: torch.Tensor, operation: str) -> None:
        self._require_parts(whole, part, self.size)
        given = _plain(whole)
        if given.untyped_storage().data_ptr() == part.untyped_storage().data_ptr():
            given = given.clone()
        with _written(part) as data, _runtime._lock:
            self._native.reduce_scatter(given.data_ptr(), data.data_ptr(), *_reduction(given, operation))

    def all_gather(self, whole: torch.Tensor, part: torch.Tensor) -> None:
        self._require_parts(whole, part, self.size)
        given = _plain(part)
        if given.untyped_storage().data_ptr() == whole.untyped_storage().data_ptr():
            given = given.clone()
        with _written(whole) as data, _runtime._lock:
            self._native.all_gather(given.data_ptr(), data.data_ptr(), data.nbytes)

    def broadcast(self, tensor: torch.Tensor, root: int = 0) -> torch.Tensor:
        with _written(tensor) as data, _runtime._lock:
            self._native.broadcast(data.data_ptr(), data.nbytes, root)
        return tensor

    def all_to_all(self, output: torch.Tensor, given: torch.Tensor) -> None:
        self._require_parts(output, given, 1)
        if len(given) % self.size != 0:
            raise InputError(f"{len(given)} rows cannot be split evenly among {self.size} ranks")
        given = _plain(given)
        if given.untyped_storage().data_ptr() == output.untyped_storage().data_ptr():
            given = given.clone()
        with _written(output) as data, _runtime._lock:
            self._native.all_to_all(given.data_ptr(), data.data_ptr(), data.nbytes)

    def exchange(self, outputs: Sequence[torch.Tensor], inputs: Sequence[torch.Tensor]) -> None:
        """An all-to-all of a tensor of any size for each rank, padded to the largest."""
        if len(outputs) != self.size or len(inputs) != self.size:
            raise InputError(f"{len(inputs)} inputs and {len(outputs)} outputs for {self.size} ranks")
        sizes, coming = torch.tensor([part.nbytes for part in inputs]), torch.empty(self.size, dtype=torch.int64)
        self.all_to_all(coming, sizes)
        is_wrong = coming.tolist() != [part.nbytes for part in outputs]
        longest, any_is_wrong = self.all_reduce(torch.tensor([int(sizes.max()), is_wrong]), "max").tolist()
        if any_is_wrong:
            raise InputError("the ranks do not agree on the sizes of what they send to each other")
        sent, received = (torch.zeros(self.size, (longest + 15) // 16 * 16, dtype=torch.uint8) for _ in range(2))
        for row, part in zip(sent, inputs):
            row[:part.nbytes].view(part.dtype).copy_(_plain(part).view(-1))
        self.all_to_all(received, sent)
        for row, part in zip(received, outputs):
            part.copy_(row[:part.nbytes].view(part.dtype).view(part.shape))

    def broadcast_all(self, tensors: Sequence[torch.Tensor]) -> None:
        """Those of rank 0; small ones travel together."""
        for dtype in dict.fromkeys(tensor.dtype for tensor in tensors):
            alike = [tensor.detach() for tensor in tensors if tensor.dtype == dtype]
            small = [tensor for tensor in alike if tensor.nbytes < 2**16]
            for tensor in alike:
                if tensor.nbytes >= 2**16:
                    self.broadcast(tensor)
            if small:
                flat = self.broadcast(torch.cat([tensor.reshape(-1) for tensor in small]))
                for tensor, values in zip(small, flat.split([tensor.numel() for tensor in small])):
                    tensor.copy_(values.view(tensor.shape))


_of_all: Collectives | None = None


def of_all_ranks() -> Collectives:
    """Those that the package itself uses. Collective the first time, and after a rank has died."""
    global _of_all
    if _of_all is None or _of_all._native.closed or _of_all.size != _runtime.size():
        _of_all = Collectives(reproducible=True)
    return _of_all
