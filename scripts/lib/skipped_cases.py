#!/usr/bin/env python3
"""Fails if a test or one of its cases was skipped wherever it was tried.

    scripts/lib/skipped_cases.py EXCUSES LOG...

Tests append to the log that SUPERSTEP_TEST_CASES names. A line has `ran` or `skipped`, a name, and perhaps a reason, with tabs
between them. `::` separates the parts of a name, so that a skipped file or class counts as run if one of its cases ran.

EXCUSES has a name on each line, of cases that have no platform. Lines that begin with # say why.
"""

import sys
from pathlib import Path


def never_run(logs: list[Path]) -> dict[str, str]:
    """The reason for each name."""
    ran: set[str] = set()
    skipped: dict[str, str] = {}
    for log in logs:
        for line in log.read_text(encoding="utf-8").splitlines():
            outcome, name, *reason = line.split("\t")
            if outcome == "skipped":
                skipped[name] = " ".join(reason)
            else:
                parts = name.split("::")
                ran.update("::".join(parts[:end + 1]) for end in range(len(parts)))
    return {name: reason for name, reason in skipped.items() if name not in ran}


def main() -> int:
    excuses, *logs = map(Path, sys.argv[1:])
    excused = set(excuses.read_text(encoding="utf-8").splitlines())
    cases = never_run(logs)
    for name, reason in sorted(cases.items()):
        verdict = f"excused by {excuses}" if name in excused else "SKIPPED EVERYWHERE"
        print(f"{verdict}: {name}" + (f" ({reason})" if reason else ""))
    return 1 if set(cases) - excused else 0


if __name__ == "__main__":
    sys.exit(main())
