"""How many times faster MPI_Allreduce is with the drop-in; started by run_drop_in.sh."""

import argparse
import json
import pathlib
import shlex
import subprocess
import tempfile
from statistics import median

from resilience_table import print_head, print_row


def seconds_by_size(options, ranks, preload):
    with tempfile.TemporaryDirectory() as work:
        file = pathlib.Path(work, "times.json")
        words = "--algorithms mpi --min 16 --max 16M --factor 4 --warmup 16 --seconds 0.2 --quiet --json".split()
        subprocess.run([*options.launcher, "-n", str(ranks), "env", f"LD_PRELOAD={preload}", options.bin / "ringbench", *words, file],
                       check=True, stdout=subprocess.DEVNULL)
        return {row["bytes"]: row["seconds_median"] for row in json.loads(file.read_text())["results"]}


def speedups(options, ranks):
    library = options.bin.resolve().parent / "lib/libsuperstep_allreduce.so"
    rounds = [[seconds_by_size(options, ranks, preload) for preload in ("", library)] for _ in range(options.rounds)]
    return {size: median(plain[size] / preloaded[size] for plain, preloaded in rounds) for size in rounds[0][0]}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--launcher", type=shlex.split, required=True)
    parser.add_argument("--ranks", type=int, nargs="+", default=[2, 4])
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    columns = [speedups(options, ranks) for ranks in options.ranks]
    print_head("bytes", *(f"times faster, {ranks} ranks" for ranks in options.ranks))
    for size in columns[0]:
        print_row(f"{size:,}", *(f"{column[size]:.2f}" for column in columns))


if __name__ == "__main__":
    main()
