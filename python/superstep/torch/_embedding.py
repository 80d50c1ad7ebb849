"""Rows on the sparse servers as a module of PyTorch."""

from __future__ import annotations

import os
import pathlib
import warnings
import zipfile
from typing import Any

import numpy as np
import torch
from torch import Tensor

from .. import _native, _runtime, _serving  # type: ignore[attr-defined]
from .._runtime import InputError, agree, collective
from ._collectives import require_plain
from ._files import replacing

FORMAT_VERSION = 1
_ABOUT = ("version", "ranks", "stamp", "optimizer", "embedding_dim")


def rows_file(directory: str | os.PathLike[str], rank: int) -> pathlib.Path:
    """Where Embedding.save() writes the rows of a rank."""
    return pathlib.Path(directory, f"rows-{rank}.npz")


def ranks_that_saved(path: pathlib.Path) -> int | None:
    """How many ranks took part in the save() that wrote this file; None if none did."""
    if not path.is_file() or not zipfile.is_zipfile(path):
        return None
    with np.load(path) as file:
        return int(file["ranks"]) if all(name in file for name in _ABOUT) else None


class Embedding(torch.nn.Module):
    """As torch.nn.Embedding, for any 64-bit ids. A row exists only on its server, from its first gradient on.

    Every rank is a server. forward() pulls the rows of its ids; the backward pass pushes their gradients, divided by the
    number of ranks, and the servers apply `optimizer` (sgd, momentum, adagrad, rmsprop, adam) to each as it comes. So
    the rows are no parameters of the module, and not in its state_dict: save() and load() keep them. New rows are uniform
    in [-scale, scale), a function of `seed` and the id. Construction is collective.
    """

    def __init__(self, embedding_dim: int, *, optimizer: str = "adagrad", learning_rate: float = 0.1, scale: float = 0.05,
                 seed: int = 1) -> None:
        super().__init__()
        if not isinstance(embedding_dim, int) or embedding_dim < 1:
            raise InputError(f"embedding_dim: {embedding_dim!r} is not a whole number of at least 1")
        self.embedding_dim, self.optimizer = embedding_dim, optimizer
        self.is_kept = False  # by a Job, which saves the rows
        settings = (embedding_dim, optimizer, learning_rate, scale, seed)
        with collective(f"an Embedding{settings}") as native:
            self._rows = _native.Rows(native, *settings)
        _serving.start()

    def forward(self, ids: Tensor) -> Tensor:
        """The row of each id, in one more dimension. Local."""
        require_plain(ids, "the tensor of ids")
        if ids.dtype not in (torch.int32, torch.int64):
            raise InputError(f"ids are int32 or int64, not {ids.dtype}")
        distinct, places = torch.unique(ids.long(), return_inverse=True)
        keys, rows = distinct.numpy(), torch.empty(len(distinct), self.embedding_dim, dtype=torch.float32)
        with _runtime._lock:
            self._rows.pull(keys, rows.numpy().reshape(-1))

        def push(gradient: Tensor) -> None:
            values = (gradient.detach() / _runtime.size()).contiguous().numpy().reshape(-1)
            with _runtime._lock:
                self._rows.push(keys, values)

        if self.training and torch.is_grad_enabled():
            rows.requires_grad_().register_hook(push)
        return torch.nn.functional.embedding(places, rows)

    def rows_here(self) -> int:
        """How many rows this rank holds. Local."""
        with _runtime._lock:
            return int(self._rows.count())

    def save(self, directory: str | os.PathLike[str]) -> None:
        """Each rank writes its rows and their optimizer state to rows-RANK.npz, with `keys` and `values`. Collective."""
        stamp = _runtime.gather_for("Embedding.save", os.urandom(8).hex())[0]
        path = rows_file(directory, _runtime.rank())

        def check() -> None:
            if os.path.lexists(path) and ranks_that_saved(path) is None:
                raise InputError(f"cannot replace {path}: it holds no rows of an Embedding; move or remove it")

        def write() -> None:
            with _runtime._lock:
                arrays = self._rows.content()
            arrays["keys"] = arrays["keys"].view(np.int64)
            arrays["values"] = arrays["values"].reshape(-1, self.embedding_dim)
            about = dict(zip(_ABOUT, (FORMAT_VERSION, _runtime.size(), stamp, self.optimizer, self.embedding_dim)))
            with replacing(path) as file:
                np.savez(file, **arrays, **about)

        agree("Embedding.save", check)
        agree("Embedding.save", write)

    def load(self, directory: str | os.PathLike[str]) -> None:
        """Takes over the rows that any number of ranks have saved. Collective."""
        def read() -> None:
            first: dict[str, Any] = {}
            rank = 0
            while rank < first.get("ranks", 1):
                path = rows_file(directory, rank)
                try:
                    with np.load(path) as file:
                        about = {name: file[name].item() for name in _ABOUT}
                        arrays = {name: file[name].reshape(-1) for name in file if name not in _ABOUT}
                except Exception as error:
                    raise InputError(f"cannot read {path}: {error}") from error
                first = first or about
                if about != first:
                    raise InputError(f"{path} is not of the same save() as rows-0.npz")
                for name, value in (("version", FORMAT_VERSION), ("optimizer", self.optimizer),
                                    ("embedding_dim", self.embedding_dim)):
                    if about[name] != value:
                        raise InputError(f"{path} has the {name} {about[name]}, not {value}")
                with _runtime._lock:
                    self._rows.restore(arrays)
                rank += 1

        _runtime.barrier()
        agree("Embedding.load", read)

    def close(self) -> None:
        """Frees the rows. Collective."""
        with collective("Embedding.close"):
            self._rows.close()

    def _save_to_state_dict(self, *arguments: Any) -> None:
        if not self.is_kept:
            warnings.warn("a state_dict has no rows of a superstep.torch.Embedding; its save() writes them", stacklevel=2)
        super()._save_to_state_dict(*arguments)

    def extra_repr(self) -> str:
        return f"{self.embedding_dim}, optimizer={self.optimizer!r}"
