#!/usr/bin/env bash
# Builds the native preset and measures the graph engine on a graph that outgrows the cache: layouts of arcs beside a
# partition-centric program (benchmarks/reference), loading, and edges on disk. The tables go to results/memory/.
#
#   benchmarks/run_memory.sh [--scale S] [OPTIONS]     (default 22: 4 GB of files, some minutes)
#   benchmarks/run_memory.sh --skip-build ...          measures what is built already
#
# Further options (--memory-limit, --rounds, --ranks, --keep) are those of memory_table.py --help. Exit code 1 when a run fails.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_graph_table memory_table.py memory
