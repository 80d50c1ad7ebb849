"""From a table of edges to a table of ranks, on any number of MPI ranks, of which some may die.

    supervise -- mpirun -n 4 python3 surviving_job.py edges.csv ranks.csv --checkpoint-dir checkpoints

After a death supervise starts the script again, with --resume. Under `mpirun --with-ft ulfm` the others go on instead.
"""

import argparse

import pandas

import superstep

parser = argparse.ArgumentParser()
parser.add_argument("edges", help="CSV with the columns source and target")
parser.add_argument("ranks", help="the CSV to write")
parser.add_argument("--checkpoint-dir", required=True)
parser.add_argument("--resume", action="store_true")
parser.add_argument("--inject", help="a fault, for drills: rank=1,superstep=12")
arguments = parser.parse_args()

share = pandas.read_csv(arguments.edges)[superstep.rank()::superstep.size()]
graph = superstep.Graph.from_pandas(share, whole=False)
result = graph.pagerank(checkpoint_dir=arguments.checkpoint_dir, checkpoint_every=5, resume=arguments.resume,
                        inject=arguments.inject)
table = result.gather().to_pandas()
if superstep.rank() == 0:
    table.to_csv(arguments.ranks)
