"""What the scripts that print tables share: their command line, rows of Markdown, and virtual hosts to measure on."""

import argparse
import contextlib
import itertools
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

CLUSTER = pathlib.Path(__file__).resolve().parents[1] / "scripts/drills/virtual_cluster.sh"
CLUSTER_NUMBERS = itertools.count()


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
def virtual_hosts(rate, hosts=4, burst=256):
    """Gives the launcher of a rank on each of so many hosts, whose links have `rate` ("200mbit") and let `burst` KiB pass
    at once. Needs root."""
    cluster = ["env", f"SUPERSTEP_CLUSTER=sstable{os.getpid()}n{next(CLUSTER_NUMBERS)}", CLUSTER]
    try:
        subprocess.run([*cluster, "up", str(hosts), rate, str(burst)], check=True, stdout=sys.stderr)
        yield [*cluster, "run"]
    finally:
        subprocess.run([*cluster, "down"], check=True, stdout=sys.stderr)
