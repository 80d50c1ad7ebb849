"""What the scripts that print tables share: their command line, rows of Markdown, and virtual hosts to measure on."""

import argparse
import contextlib
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

CLUSTER = pathlib.Path(__file__).resolve().parents[1] / "scripts/drills/virtual_cluster.sh"


def absolute(text):
    return pathlib.Path(text).resolve()


def parser_of(description, *tables):
    """The command line of a script whose first argument names one of the functions `tables`."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("table", choices=[table.__name__ for table in tables])
    parser.add_argument("--bin", type=absolute, required=True)
    parser.add_argument("--launcher", type=shlex.split, required=True)
    parser.set_defaults(tables={table.__name__: table for table in tables})
    return parser


def print_chosen(options):
    """Calls the function that the command line has named, in a temporary directory."""
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        options.tables[options.table](options)


def print_row(*cells):
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def print_head(*columns):
    print_row(*columns)
    print("|---" * len(columns) + "|")


@contextlib.contextmanager
def virtual_hosts(rate, hosts=4):
    """Gives the launcher of a rank on each of so many hosts, whose links have `rate` ("200mbit"). Needs root."""
    os.environ["SUPERSTEP_CLUSTER"] = f"sstable{os.getpid()}"
    try:
        subprocess.run([CLUSTER, "up", str(hosts), rate], check=True, stdout=sys.stderr)
        yield [CLUSTER, "run"]
    finally:
        subprocess.run([CLUSTER, "down"], check=True, stdout=sys.stderr)
