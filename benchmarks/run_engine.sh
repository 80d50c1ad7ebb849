#!/usr/bin/env bash
# Builds the native preset and measures the graph engine beside its yardsticks, in the same minutes on the same graph:
# shared-memory reference kernels and a bare MPI probe (benchmarks/reference). The tables go to results/engine/.
#
#   benchmarks/run_engine.sh [--scale S] [OPTIONS]         tables of times beside references, and of budgets (default 20)
#   benchmarks/run_engine.sh --scales 16-22 [OPTIONS]      how costs grow with the graph, and the cost of a superstep
#   benchmarks/run_engine.sh --skip-build ...              measures what is built already
#
# Further options (--rounds, --ranks, --sources, --work, --results, --keep) are those of engine_table.py --help.
# The variable SCALE sets the default scale. Exit code 1 when a budget is missed, a result is wrong or a run fails.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments --scale "${SCALE:-20}" "$@"
run_graph_table engine_table.py engine pagerank_limit
