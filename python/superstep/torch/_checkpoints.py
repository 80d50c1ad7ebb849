"""The checkpoints of a Job: DIRECTORY/step-N/state.pt, written last, and a folder of rows for each Embedding."""

from __future__ import annotations

import errno
import io
import itertools
import os
import pathlib
import re
import warnings
import zipfile
from collections.abc import Iterable, Mapping
from typing import Any

import torch

from .. import _native, _runtime  # type: ignore[attr-defined]
from .._runtime import InputError, agree
from ._embedding import Embedding, ranks_that_saved, rows_file
from ._files import claim, replacing

FORMAT_VERSION = 1
_KEPT = 2
CALL = "a checkpoint"


def _folders(directory: pathlib.Path) -> list[pathlib.Path]:
    """Newest first, complete or not."""
    found = directory.iterdir() if directory.exists() else ()
    return sorted((path for path in found if re.fullmatch(r"step-\d{12}", path.name)), reverse=True)


def complete_ones(directory: pathlib.Path) -> list[pathlib.Path]:
    """Newest first. Local."""
    return [folder for folder in _folders(directory) if (folder / "state.pt").exists()]


def require_loadable(state: Mapping[str, Any]) -> None:
    """InputError for an object whose state torch.load() would refuse. Local."""
    def emptied(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: emptied(item) for key, item in value.items()}
        return None if isinstance(value, torch.Tensor) else value

    for name, value in state.items():
        file = io.BytesIO()
        try:
            torch.save(emptied(value), file)
            torch.load(io.BytesIO(file.getvalue()), weights_only=True)
        except Exception as error:
            raise InputError(f"the state of {name} cannot be kept: it must consist of tensors and plain values") from error


def _adopt_unmarked(folder: pathlib.Path, names: Iterable[str]) -> None:
    """Release 0.3.0 marked no files. Their content is the proof that a Job wrote them."""
    try:
        state = torch.load(folder / "state.pt", weights_only=True, mmap=True)
        is_ours = state["version"] == FORMAT_VERSION and "plan" in state and folder.name == f"step-{state['step']:012d}"
    except Exception:  # noqa: BLE001 - whatever else it is, it stays
        return
    if not is_ours:
        return
    for name in names:
        for rank in range(ranks_that_saved(rows_file(folder / name, 0)) or 0):
            _native.adopt_file(os.fsencode(rows_file(folder / name, rank)))
    _native.adopt_file(os.fsencode(folder / "state.pt"))


def _remove(folder: pathlib.Path, embeddings: Mapping[str, Embedding]) -> None:
    """Removes the files that a Job wrote, state.pt first. Local."""
    if folder.is_symlink() or not folder.is_dir():
        return
    if not _native.has_own_files(os.fsencode(folder)):
        _adopt_unmarked(folder, embeddings)
    if not _native.has_own_files(os.fsencode(folder)):
        return
    reason = _native.remove_own_file(os.fsencode(folder / "state.pt"))
    for part in (*(folder / name for name in embeddings), folder):
        if reason in (0, errno.ENOENT):
            reason = _native.remove_own_files(os.fsencode(part))
    if reason != 0:
        raise OSError(reason, os.strerror(reason), str(folder))


def save(directory: pathlib.Path, state: Mapping[str, Any], embeddings: Mapping[str, Embedding]) -> int:
    """Returns the bytes of the checkpoint on rank 0. Collective."""
    folder = directory / f"step-{state['step']:012d}"

    def prepare() -> None:
        if _runtime.rank() == 0:
            _remove(folder, embeddings)
            claim(folder / "state.pt")
            for name, rank in itertools.product(embeddings, range(_runtime.size())):
                claim(rows_file(folder / name, rank))

    agree(CALL, prepare)
    for name, embedding in embeddings.items():
        embedding.save(folder / name)

    def write() -> int:
        if _runtime.rank() != 0:
            return 0
        with replacing(folder / "state.pt") as file:
            torch.save({"version": FORMAT_VERSION, **state}, file)
        kept = [other for other in complete_ones(directory) if other <= folder][:_KEPT]
        for other in _folders(directory):
            if other < folder and other not in kept:
                _remove(other, embeddings)
        return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())

    return agree(CALL, write)


def _is_whole(folder: pathlib.Path) -> bool:
    for path in (folder / "state.pt", *folder.glob("*/rows-*.npz")):
        try:
            with zipfile.ZipFile(path) as archive:
                if archive.testzip() is None:
                    continue
        except zipfile.BadZipFile:
            pass
        warnings.warn(f"{path} is damaged; trying the checkpoint before", stacklevel=2)
        return False
    return True


def load(directory: pathlib.Path, embeddings: Mapping[str, Embedding]) -> dict[str, Any] | None:
    """The state of the newest checkpoint that is whole, whose rows go into `embeddings`; None without any. Collective."""
    def choose() -> pathlib.Path | None:
        folders = complete_ones(directory) if _runtime.rank() == 0 else []
        chosen = next(filter(_is_whole, folders), None)
        if folders and chosen is None:
            raise InputError(f"all checkpoints in {directory} are damaged")
        return chosen

    folder = _runtime.gather_for(CALL, agree(CALL, choose))[0]
    if folder is None:
        return None
    state = dict(agree(CALL, lambda: torch.load(folder / "state.pt", weights_only=True)))
    if state.get("version") != FORMAT_VERSION:
        raise InputError(f"{folder} has the version {state.get('version')}, and this release reads {FORMAT_VERSION}")
    for name, embedding in embeddings.items():
        embedding.load(folder / name)
    return state
