"""Markdown tables, row by row as they are measured, and the files that keep them."""

from collections.abc import Iterable
from pathlib import Path


def row_text(cells: Iterable[object]) -> str:
    return "| " + " | ".join(map(str, cells)) + " |"


def print_head(*headings: object) -> None:
    print(row_text(headings))
    print("|---" * len(headings) + "|", flush=True)


def print_row(*cells: object) -> None:
    print(row_text(cells), flush=True)


def size_text(size: int) -> str:
    for unit, name in ((1 << 20, "MiB"), (1 << 10, "KiB")):
        if size >= unit:
            return f"{size // unit} {name}"
    return f"{size} B"


def write_atomically(path: Path, text: str) -> None:
    """No reader ever sees half a table."""
    path.parent.mkdir(parents=True, exist_ok=True)
    temporary = path.with_name(path.name + ".part")
    temporary.write_text(text, encoding="utf-8")
    temporary.replace(path)
