"""Writes the manual page of a program from what its --help-all prints, so that the two cannot differ.

    help_to_man.py PROGRAM VERSION PAGE OTHER_PROGRAM...

Where the program cannot be started (on some login nodes MPI cannot), it says so and writes no page; the build goes on.
"""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tempfile


@dataclasses.dataclass
class Block:
    """A paragraph, or a list of (name, text) entries under the title `text`."""

    text: str
    entries: list[tuple[str, str]]


def parse_help(text: str) -> list[Block]:
    """Undoes the layout of libjobs/src/options/help_text.cpp: two blanks indent an entry, and more its further lines."""
    blocks = []
    for block in text.strip().split("\n\n"):
        title, *rows = re.split(r"\n  (?=\S)", block)
        cells = [re.split(r"\s{2,}", row) for row in rows]
        entries = [(name, " ".join(lines)) for name, *lines in cells]
        blocks.append(Block(" ".join(title.split()).removesuffix(":"), entries))
    return blocks


def escaped(text):
    """Text as roff prints it unchanged."""
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("`", r"\(ga").replace("'", r"\(aq").replace('"', r"\(dq")
    return r"\&" + re.sub(r"[^\x00-\x7f]", lambda match: rf"\[u{ord(match[0]):04X}]", text)


def roff_of(blocks):
    for block in blocks:
        if not block.entries:
            yield from (".PP", escaped(block.text))
            continue
        yield ".SH OPTIONS" if block.text == "Options" else f'.SS "{escaped(block.text)}"'
        for name, text in block.entries:
            breakable = escaped(name).replace("|", r"|\:")
            yield from (".TP", rf"\fB{breakable}\fR", escaped(text)) if text else (".PP", breakable)


def page_of(name, version, told, others):
    before, usage, after = re.split(r"^Usage: (.*)\n", told, maxsplit=1, flags=re.MULTILINE)
    summary = re.match(r"[^,;:.]+", " ".join(before.split()))[0]
    lines = [f'.TH {name.upper()} 1 "" "Superstep {version}" "Superstep"', ".ad l", ".nh",
             ".SH NAME", rf"{name} \- {summary[0].lower()}{summary[1:]}",
             ".SH SYNOPSIS", escaped(usage),
             ".SH DESCRIPTION", *roff_of(parse_help(before) + parse_help(after)),
             ".SH SEE ALSO", *(f".BR {other} (1)," for other in others if other != name), ".BR mpirun (1)",
             ".PP", "The user guide is installed in share/doc/Superstep/docs."]
    return "\n".join(lines) + "\n"


def help_of(program: str, *command: str) -> str:
    """Open MPI 4 is told to start no daemon, and gets a directory that no other program removes."""
    with tempfile.TemporaryDirectory() as session:
        environment = {"OMPI_MCA_ess_singleton_isolated": "1", "OMPI_MCA_pml": "ob1", "OMPI_MCA_orte_tmpdir_base": session}
        return subprocess.run([program, *command, "--help-all"], env={**environment, **os.environ}, check=True,
                              timeout=120, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8").stdout


def main(program, version, page, *others):
    page = pathlib.Path(page)
    page.unlink(missing_ok=True)
    try:
        told = help_of(program)
    except (OSError, subprocess.SubprocessError) as error:
        print(f"no manual page {page.name}: {error}", file=sys.stderr)
        return
    page.parent.mkdir(parents=True, exist_ok=True)
    page.write_text(page_of(pathlib.Path(program).name, version, told, others), encoding="ascii")


if __name__ == "__main__":
    main(*sys.argv[1:])
