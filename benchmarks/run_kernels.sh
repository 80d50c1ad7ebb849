#!/usr/bin/env bash
# Builds the portable preset and measures every algorithm of pregel on five shapes of graph, in turns with a shared-memory
# program for the same work (benchmarks/reference). The tables go to results/kernels/.
#
#   benchmarks/run_kernels.sh [--scale S] [OPTIONS]     (default 20)
#   benchmarks/run_kernels.sh --thin [OPTIONS]          growth on paths, cycles, ladders, trees, grids, DAGs and hubs
#   benchmarks/run_kernels.sh --skip-build ...          measures what is built already
#
# Further options (--only, --shapes, --rounds, --ranks, --keep) are those of kernel_table.py --help and thin_graphs.py --help.
# Exit code 1 when a run fails, or with --thin when the time grows too fast.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

table_preset=release
if [ "${1:-}" = --thin ]; then
  take_table_arguments "${@:2}"
  run_graph_table thin_graphs.py thin_graphs
fi
take_table_arguments "$@"
run_graph_table kernel_table.py kernels
