"""A script for `superstep drill`, which knows nothing of faults."""

import argparse

import numpy as np
import superstep

parser = argparse.ArgumentParser()
parser.add_argument("result")
parser.add_argument("--checkpoint-dir")
parser.add_argument("--resume", action="store_true")
parser.add_argument("--shows-failures", action="store_true")
parser.add_argument("--never-saves", action="store_true")
arguments = parser.parse_args()

graph = superstep.Graph.generate("kron:scale=12")
saving = {"checkpoint_dir": arguments.checkpoint_dir, "checkpoint_every": 100, "resume": arguments.resume}
values = graph.pagerank(iterations=2000, **({} if arguments.never_saves else saving)).gather().values
if superstep.rank() == 0:
    np.save(arguments.result, [superstep.size(), arguments.resume] if arguments.shows_failures else values)
