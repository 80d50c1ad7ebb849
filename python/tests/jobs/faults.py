"""faults.py WHAT: something goes wrong on rank 1."""

import argparse
import runpy
import signal
import sys
import threading

from superstep_cli import REPOSITORY

import superstep

parser = argparse.ArgumentParser()
parser.add_argument("what")
parser.add_argument("--checkpoint-dir")
parser.add_argument("--resume", action="store_true")
parser.add_argument("--inject")
options = vars(parser.parse_args())
what = options.pop("what")
graph = superstep.Graph.generate("kron:scale=8")
victim = superstep.rank() == 1

if what == "program":
    pagerank = runpy.run_path(str(REPOSITORY / "examples/python/pagerank.py"))["pagerank"]
    result = pagerank(graph, checkpoint_every=3, **options).gather()
    if superstep.rank() == 0:
        print(result.values.tobytes().hex(), result.report["resumed_from"], len(result.report["recoveries"]))
elif what == "exit":
    if victim:
        sys.exit(0)
    graph.pagerank()
elif what == "raise":
    if victim:
        raise LookupError("of rank 1")
    threading.Event().wait()
elif what == "interrupt":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a job in the background ignores the signal
    try:
        graph.pagerank(iterations=10**9, inject="rank=1,superstep=3,signal=INT")
    except KeyboardInterrupt:
        print(f"interrupted, then {graph.vertex_count()} vertices\n", end="")
elif what == "refuse":
    graph.pagerank(damping=7)
