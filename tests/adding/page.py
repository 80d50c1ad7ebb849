#!/usr/bin/env python3
"""The example of a page docs/internals/adding_*.md, as the tests apply it.

    page.py extract PAGE SOURCE TREE    writes the files that the page makes or changes below TREE, and prints their paths
    page.py run PAGE PROGRAMS           runs the page's commands with the directory PROGRAMS first in PATH

A page has three kinds of blocks that are read here:
- "`PATH`:" on a line of its own, then a block with the whole file;
- "Add a line to `PATH`, after `LINE`:", then a block with what is added;
- a ```bash block and directly after it a ```text block with what the commands print.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

BLOCK = r"\n\n```\w*\n(.*?\n)```"
NEW_FILE = re.compile(r"^`([\w./]+)`:" + BLOCK, re.DOTALL | re.MULTILINE)
NEW_LINE = re.compile(r"[Aa]dd a line to\s`([\w./]+)`,\safter\s`([^`]+)`:" + BLOCK, re.DOTALL)
COMMANDS = re.compile(r"^```bash\n(.*?\n)```\n\n```text\n(.*?)```", re.DOTALL | re.MULTILINE)


def changed_files(page, source):
    """Path and text of every file that the page makes or changes."""
    text = page.read_text(encoding="utf-8")
    files = {path: content for path, content in NEW_FILE.findall(text)}
    for path in files:
        if (source / path).exists():
            sys.exit(f"{page}: {path} exists already")
    for path, line, added in NEW_LINE.findall(text):
        lines = (files.get(path) or (source / path).read_text(encoding="utf-8")).splitlines(keepends=True)
        places = [i for i, old in enumerate(lines) if old.strip() == line]
        if len(places) != 1:
            sys.exit(f"{page}: {len(places)} lines of {path} are `{line}`; one was expected")
        indent = lines[places[0]][:-len(lines[places[0]].lstrip())]
        lines[places[0] + 1:places[0] + 1] = [indent + new for new in added.splitlines(keepends=True)]
        files[path] = "".join(lines)
    if not 1 <= len(files) <= 3:
        sys.exit(f"{page}: changes {len(files)} files; one to three were expected")
    return files


def extract(page, source, tree):
    for path, text in changed_files(page, source).items():
        file = tree / path
        file.parent.mkdir(parents=True, exist_ok=True)
        if not file.exists() or file.read_text(encoding="utf-8") != text:  # else it would be compiled again
            file.write_text(text, encoding="utf-8")
        print(path)


def run(page, programs):
    blocks = COMMANDS.findall(page.read_text(encoding="utf-8"))
    if not blocks:
        sys.exit(f"{page}: no commands with their output")
    repository = page.resolve().parents[2]
    environment = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}"}
    with tempfile.TemporaryDirectory() as work:
        for commands, wanted in blocks:
            script = f"set -eo pipefail; source '{repository}/scripts/lib/mpi_env.sh'\n{commands}"
            ended = subprocess.run(["bash", "-c", script], cwd=work, env=environment, capture_output=True, text=True,
                                   check=False)
            print(commands, ended.stdout, ended.stderr, sep="", end="")
            if ended.returncode != 0:
                sys.exit(f"exit code {ended.returncode}")
            if ended.stdout.rstrip() != wanted.rstrip():
                sys.exit(f"{page} promises:\n{wanted}")


if __name__ == "__main__":
    paths = [pathlib.Path(argument) for argument in sys.argv[2:]]
    {"extract": extract, "run": run}[sys.argv[1]](*paths)
