"""Rewrites the generated part of docs/reference/commands.md from the --help-all of the programs."""

import argparse
import difflib
import pathlib
import re
import sys
from collections.abc import Iterator

from help_to_man import Block, help_of, parse_help

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/commands.md"
MARKER = "<!-- The rest is generated: python3 packaging/man/help_to_markdown.py build/release/bin -->\n"
COMMANDS = ("pregel", "pregel model-async", "pstrain", "graphlearn", "graphgen", "ringbench", "supervise", "superstep",
            "superstep-report")


def code(text: str) -> str:
    """Inline code. GitHub and MkDocs disagree on a | between backticks in a table, so HTML is used for it."""
    return f"<code>{text.replace('|', '&#124;<wbr>')}</code>" if "|" in text else f"`{text}`"


def prose(text: str) -> str:
    """Help text as Markdown, with the names of options as code."""
    parts = re.split(r"(`[^`]*`|--[a-z][a-z0-9-]*)", text)
    return "".join(code(part.strip("`")) if index % 2 else part for index, part in enumerate(parts))


def markdown_of(command: str, block: Block, of_pregel: set[tuple[str, str]]) -> Iterator[str]:
    """The lines of a usage line, a paragraph, a list of examples or a table. Options in `of_pregel` are only named."""
    if block.text.startswith("Usage: "):
        yield from ("```text", block.text.removeprefix("Usage: "), "```")
    elif not block.entries:
        yield prose(block.text)
    else:
        yield from (f"### {command}: {block.text}", "")
        first_name, first_text = block.entries[0]
        if first_text:
            yield from (f"| {'Option' if first_name.startswith('-') else 'Name'} | Description |", "|---|---|")
            yield from (f"| {code(name)} | {prose(text)} |" for name, text in block.entries if (name, text) not in of_pregel)
            if repeated := [code(name.split()[0]) for name, text in block.entries if (name, text) in of_pregel]:
                yield f"| {', '.join(repeated)} | as for [pregel](#pregel) |"
        else:
            yield from ("```text", *(name for name, _ in block.entries), "```")


def reference(programs: pathlib.Path) -> str:
    """The sections of all commands."""
    lines = []
    of_pregel: set[tuple[str, str]] = set()
    for command in COMMANDS:
        program, *words = command.split()
        text = help_of(str(programs / program), *words)
        lines += ["", f"## {command}"]
        for block in parse_help(text):
            lines += ["", *markdown_of(command, block, set() if command == "pregel" else of_pregel)]
            if command == "pregel":
                of_pregel.update((name, text) for name, text in block.entries if name.startswith("-"))
    return "\n".join(lines) + "\n"


def main() -> None:
    """Writes the page, or compares it."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the directory of the built programs")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the page is out of date")
    arguments = parser.parse_args()
    old = PAGE.read_text(encoding="utf-8")
    if MARKER not in old:
        sys.exit(f"{PAGE} lacks the line {MARKER}")
    try:
        new = old.partition(MARKER)[0] + MARKER + reference(arguments.programs.resolve())
    except OSError as error:
        sys.exit(f"cannot run the programs: {error}")
    if not arguments.check:
        PAGE.write_text(new, encoding="utf-8")
    elif new != old:
        print(*difflib.unified_diff(old.splitlines(), new.splitlines(), "page", "programs", lineterm=""), sep="\n")
        sys.exit(f"{PAGE} is out of date; run: python3 {__file__} {arguments.programs}")


if __name__ == "__main__":
    main()
