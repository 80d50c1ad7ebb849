"""Files that are complete or absent."""

from __future__ import annotations

import io
import os
import pathlib
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .. import _native  # type: ignore[attr-defined]


class _AtomicFile(io.RawIOBase):
    """core::AtomicFile as a stream. Closing discards it, unless it was committed."""

    def __init__(self, path: pathlib.Path) -> None:
        super().__init__()
        self.native = _native.AtomicFile(os.fsencode(path))

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        return int(self.native.write(data))

    def close(self) -> None:
        self.native = None
        super().close()


@contextmanager
def replacing(path: pathlib.Path) -> Iterator[Any]:
    """A file that gets the name `path` when it is on the disk."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with _AtomicFile(path) as file:
        yield file
        file.native.commit()


def claim(path: pathlib.Path) -> None:
    """Marks a file that is about to be written as ours to remove. Error if the name is taken by the user's."""
    path.parent.mkdir(parents=True, exist_ok=True)
    _native.claim_file(os.fsencode(path))
