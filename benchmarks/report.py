#!/usr/bin/env python3
"""Renews the marked tables of docs/, and says which figures have moved.

A page names the command above the table:

  <!-- report: benchmarks/run.py ring --rounds 3 -->
  | ranks | 64 KiB | ... |
  <!-- end of report -->

Each command runs once, from the top of the repository. The page gets the rows of the printed table with the same headings.
It may leave out columns, such as a benchmark's budgets; they stay out.
A command that fails leaves its tables as they were; to a benchmark a missed budget is a
failure, too. Outputs are kept in results/report/, and --from takes one all the same. Text around the tables is not changed.
Exit code 1 when a command failed, 2 when a page or an option is wrong.
"""

import argparse
import collections
import dataclasses
import itertools
import json
import re
import subprocess
import sys
import time
from pathlib import Path

from runner.tables import write_atomically

ROOT = Path(__file__).resolve().parents[1]
MARKER = re.compile(r"^ *<!-- *(?:report:|end of report).*", re.MULTILINE)
MARKED_TABLE = re.compile(r"^<!-- report: (?P<command>.+) -->\n(?P<table>(?:\|.*\n){2,})<!-- end of report -->$", re.MULTILINE)
# The commands of the guide run after these lines of README.md.
GUIDE = "source scripts/lib/mpi_env.sh; PATH=$PWD/build/release/bin:$PATH"
SMALL_MOVE = 10  # per cent

NUMBER = re.compile(r"(?<![\w.])([-+]?\d[\d,]*\.?\d*(?:e[-+]?\d+)?)(?: ?(%|[A-Za-z]+))?")
UNITS = {"us": 1e-6, "ms": 1e-3}


class Problem(Exception):
    """A page or an output is not as it has to be, or a command failed."""


# Tables.

def cells_of(line):
    return [cell.strip() for cell in line.strip().strip("|").split("|")]


def tables_in(text):
    """All tables of a text as lists of lines: headings, ruler, rows."""
    groups = itertools.groupby(text.splitlines(), lambda line: line.startswith("|"))
    return [list(lines) for is_table, lines in groups if is_table]


def marked_tables(page):
    """The text of a page, and its marked tables as matches of MARKED_TABLE."""
    try:
        text = page.read_text(encoding="utf-8")
    except OSError as error:
        raise Problem(f"cannot read {page}: {error.strerror}") from error
    tables = list(MARKED_TABLE.finditer(text))
    for marker in MARKER.finditer(text):
        if not any(table.start() <= marker.start() < table.end() for table in tables):
            line = text.count("\n", 0, marker.start()) + 1
            raise Problem(f"{page}:{line}: '{marker[0]}': a marker and its end enclose one table and nothing else")
    return text, tables


def positions_of(headings, printed):
    """Where the headings are among the printed ones; None unless all are there, in this order."""
    remaining = enumerate(printed)
    positions = [next((i for i, name in remaining if name == heading), None) for heading in headings]
    return None if None in positions else positions


def printed_table(output, headings):
    """The lines of the one table of a command's output that has these headings, without its other columns."""
    found = [table for table in tables_in(output) if len(table) > 2 and positions_of(headings, cells_of(table[0]))]
    found = [table for table in found if cells_of(table[0]) == headings] or found
    if len(found) != 1:
        count = f"{len(found)} tables" if found else "no table"
        raise Problem(f"it printed {count} with rows and the headings | {' | '.join(headings)} |")
    kept = positions_of(headings, cells_of(found[0][0]))
    return [f"| {' | '.join(cell for i, cell in enumerate(cells_of(line)) if i in kept)} |" for line in found[0]]


# Moves.

@dataclasses.dataclass
class Move:
    where: str
    old: str
    new: str
    percent: float  # infinite where the two cannot be compared

    def __str__(self):
        percent = "" if abs(self.percent) == float("inf") else f"{self.percent:+.1f} %"
        return f"{percent:>8}  {self.where}: {self.old or 'nothing'} -> {self.new or 'nothing'}"


def percent_moved(old, new):
    """How far the figure of a cell has moved that moved most. Shares in per cent are compared by their difference."""
    before, after = NUMBER.findall(old), NUMBER.findall(new)
    if not before or len(before) != len(after):
        return float("inf")
    moves = []
    for (number, unit), (new_number, new_unit) in zip(before, after):
        a = float(number.replace(",", "")) * UNITS.get(unit, 1)
        b = float(new_number.replace(",", "")) * UNITS.get(new_unit, 1)
        moves.append(b - a if unit == "%" else 100 * (b - a) / abs(a or b or 1))
    return max(moves, key=abs)


def column_names(headings):
    """A heading that comes several times gets the last one before it that does not in front."""
    names, group = [], ""
    for heading in headings:
        if headings.count(heading) == 1:
            group = heading
            names.append(heading)
        else:
            names.append(f"{group}: {heading}")
    return names


def row_name(row, rows):
    """As many of its first cells as tell it from the other rows."""
    width = next((width for width in range(1, len(row)) if [other[:width] for other in rows].count(row[:width]) == 1), 1)
    return ", ".join(row[:width])


def numbered(rows):
    """{(first cell, how many rows before it begin so): row}: rows are found again when others come or go."""
    seen, found = collections.Counter(), {}
    for row in rows:
        found[row[0], seen[row[0]]] = row
        seen[row[0]] += 1
    return found


def moves_between(page, old, new):
    """What differs between two tables with the same headings."""
    names = column_names(cells_of(old[0]))
    before, after = (numbered(map(cells_of, table[2:])) for table in (old, new))
    moves = []
    for key in {**before, **after}:
        if key in before and key in after:
            where = f"{page.name}: {row_name(before[key], before.values())}"
            moves += [Move(f"{where} | {name}", was, now, percent_moved(was, now))
                      for name, was, now in zip(names, before[key], after[key]) if was != now]
        else:
            was, now = (" | ".join(rows.get(key, [])[1:]) for rows in (before, after))
            moves.append(Move(f"{page.name}: {key[0]}", was, now, float("inf")))
    return moves


# Commands.

class Records:
    """What commands printed, and the seconds they took."""

    def __init__(self, directory):
        self.directory = directory
        self.times = directory / "seconds.json"
        self.seconds = json.loads(self.times.read_text(encoding="utf-8")) if self.times.exists() else {}

    def output_of(self, command):
        """The file for a command's output."""
        return self.directory / (re.sub(r"[^A-Za-z0-9]+", "-", command)[:200].strip("-") + ".txt")

    def run(self, command):
        """Runs a command as the guide's reader does and returns what it printed. Its complaints go to the terminal."""
        self.directory.mkdir(parents=True, exist_ok=True)
        output = self.output_of(command)
        print(f"== {command}", file=sys.stderr, flush=True)
        begin = time.monotonic()
        with open(output, "w", encoding="utf-8") as file:
            process = subprocess.Popen(["bash", "-c", f"{GUIDE}\n{command}"], cwd=ROOT, stdin=subprocess.DEVNULL, stdout=file)
            try:
                code = process.wait()
            except KeyboardInterrupt:
                process.wait()  # it was interrupted too, and may have to clean up
                raise
        if code != 0:
            raise Problem(f"exit code {code}; its output is in {output}")
        self.seconds[command] = time.monotonic() - begin
        write_atomically(self.times, json.dumps(self.seconds, indent=1) + "\n")
        return output.read_text(encoding="utf-8")

    def time_text(self, command):
        seconds = self.seconds.get(command)
        return "not known" if seconds is None else f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"


def renew(pages, command, output, write):
    """Puts the tables of one command into the pages; returns the moves. Changes nothing where a table is missing."""
    moves, changed = [], {}
    for page in pages:
        text, tables = marked_tables(page)  # again: it may have been edited while the command ran
        for table in reversed(tables):
            if table["command"] != command:
                continue
            old = table["table"].splitlines()
            new = printed_table(output, cells_of(old[0]))
            moves += moves_between(page, old, new)
            rows = "".join(line + "\n" for line in new[2:])
            text = text[:table.start("table")] + "\n".join(old[:2]) + "\n" + rows + text[table.end("table"):]
            changed[page] = text
    if write:
        for page, text in changed.items():
            if text != page.read_text(encoding="utf-8"):
                write_atomically(page, text)
    return moves


def tell(moves, everything):
    """Prints the moves, largest first."""
    moves.sort(key=lambda move: -abs(move.percent))
    shown = [move for move in moves if everything or abs(move.percent) >= SMALL_MOVE]
    for move in shown:
        print(move)
    hidden = len(moves) - len(shown)
    print(f"{len(moves)} figures have moved" + (f", {hidden} of them by less than {SMALL_MOVE} % (--all)" if hidden else ""))
    if shown:
        print("Sentences that quote them, in docs/ and README.md, are as before.")


def parse_options():
    parser = argparse.ArgumentParser(prog="report.sh", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("pages", nargs="*", type=Path, metavar="PAGE",
                        help="pages to renew (all of docs/)")
    parser.add_argument("--only", default="", metavar="TEXT", help="only commands that contain TEXT")
    parser.add_argument("--dry-run", action="store_true", help="run the commands and tell the moves, but leave the pages")
    parser.add_argument("--all", action="store_true", help=f"tell moves below {SMALL_MOVE} %% too")
    parser.add_argument("--from", dest="saved", type=Path, metavar="FILE",
                        help="take this output of the command instead of running it; --only chooses which command")
    parser.add_argument("--list", action="store_true", help="print the commands and the time that each took last, run none")
    parser.add_argument("--results", type=Path, default=ROOT / "results/report", metavar="DIR",
                        help="where outputs and times are kept (results/report)")
    return parser.parse_args()


def commands_in(pages, only):
    """{command: names of the pages that show it}, in the order of the pages."""
    commands = {}
    for page in pages:
        for table in marked_tables(page)[1]:
            if only in table["command"]:
                commands.setdefault(table["command"], {})[page.name] = None
    if not commands:
        raise Problem(f"no table is marked with a command that contains '{only}'" if only else "no table is marked")
    return commands


def main():
    options = parse_options()
    pages = options.pages or sorted((ROOT / "docs").rglob("*.md"))
    records = Records(options.results)
    try:
        commands = commands_in(pages, options.only)
        if options.saved and len(commands) > 1:
            raise Problem("--from takes the output of one command; choose by PAGE and --only: " + "; ".join(commands))
        saved = options.saved and options.saved.read_text(encoding="utf-8")
    except (Problem, OSError) as problem:
        print(f"report.sh: {problem}", file=sys.stderr)
        return 2
    if options.list:
        for command, names in commands.items():
            print(f"{records.time_text(command):>9}  {', '.join(names)}: {command}")
        return 0
    moves, failed = [], []
    for command in commands:
        try:
            output = records.run(command) if saved is None else saved
            moves += renew(pages, command, output, write=not options.dry_run)
        except Problem as problem:
            failed.append(f"{command}: {problem}")
        except KeyboardInterrupt:
            failed.append(f"{command}: interrupted, and those after it were not run")
            break
    tell(moves, options.all)
    for failure in failed:
        print(f"report.sh: failed: {failure}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
