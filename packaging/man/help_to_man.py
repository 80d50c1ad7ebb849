"""Writes the manual page of a program from what its --help prints, so that the two cannot differ.

    help_to_man.py PROGRAM VERSION PAGE OTHER_PROGRAM...

Where the program cannot be started (on some login nodes MPI cannot), it says so and writes no page; the build goes on.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

TEXT_COLUMN = 30  # where CLI11 begins the description of an option


def escaped(text):
    """Text as roff prints it unchanged."""
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("`", r"\(ga").replace("'", r"\(aq").replace('"', r"\(dq")
    return r"\&" + re.sub(r"[^\x00-\x7f]", lambda match: rf"\[u{ord(match[0]):04X}]", text)


def prose(lines):
    """Paragraphs are filled; indented lines are tables and commands, and stay as they are."""
    for line in lines:
        if not line:
            yield ".PP"
        elif line.startswith(" "):
            yield from (".nf", escaped(line), ".fi")
        else:
            yield escaped(line)


def entry_of(line, following, is_option):
    """The name, what follows it, and the description."""
    name, _, rest = line.strip().partition(" ")
    if not is_option:
        return name, "", rest.strip()
    gap = re.search(r"  +", line[2:])
    if gap or not following.startswith(" " * TEXT_COLUMN):
        end = gap.start() + 2 if gap else TEXT_COLUMN
        return name, line[2 + len(name):end].strip(), line[end:].strip()
    return name, rest, ""


def sections(lines):
    """A heading ends with a colon; an entry is indented by two blanks, and the rest of its description by more."""
    heading = ""
    for line, following in zip(lines, [*lines[1:], ""]):
        if not line.strip():
            continue
        if not line.startswith(" ") and line.endswith(":"):
            heading = line[:-1]
            yield (".SH OPTIONS" if heading == "Options" else f'.SS "{escaped(heading)}"')
        elif not line.startswith(" "):
            yield from (".PP", escaped(line))
        elif line.startswith("   "):
            yield escaped(line.strip())
        else:
            name, values, text = entry_of(line, following, line.startswith("  -") or heading == "Positionals")
            breakable = escaped(values).replace(",", r",\:")
            yield from (".TP", rf"\fB{escaped(name)}\fR {breakable}".rstrip())
            if text:
                yield escaped(text)


def page_of(name, version, told, others):
    before, usage, after = re.split(r"^Usage: (.*)\n", told, maxsplit=1, flags=re.MULTILINE)
    summary = re.match(r"[^,;:.]+", " ".join(before.split()))[0]
    lines = [f'.TH {name.upper()} 1 "" "Superstep {version}" "Superstep"', ".ad l", ".nh",
             ".SH NAME", rf"{name} \- {summary[0].lower()}{summary[1:]}",
             ".SH SYNOPSIS", escaped(usage),
             ".SH DESCRIPTION", *prose(before.strip("\n").splitlines()), *sections(after.splitlines()),
             ".SH SEE ALSO", *(f".BR {other} (1)," for other in others if other != name), ".BR mpirun (1)",
             ".PP", "The user guide is installed in share/doc/Superstep/docs."]
    return "\n".join(lines) + "\n"


def help_of(program):
    """Open MPI 4 is told to start no daemon, and gets a directory that no other program removes."""
    with tempfile.TemporaryDirectory() as session:
        environment = {"OMPI_MCA_ess_singleton_isolated": "1", "OMPI_MCA_pml": "ob1", "OMPI_MCA_orte_tmpdir_base": session}
        return subprocess.run([program, "--help"], env={**environment, **os.environ}, check=True, timeout=120,
                              stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8").stdout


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
