#!/usr/bin/env bash
# Builds the native preset and measures every algorithm of pregel beside a shared-memory program for the same work
# (benchmarks/reference), in turns on the same graph. The table goes to results/kernels/.
#
#   benchmarks/run_kernels.sh [--scale S] [OPTIONS]     (default 20)
#   benchmarks/run_kernels.sh --skip-build ...          measures what is built already
#
# Further options (--only, --rounds, --ranks, --keep) are those of kernel_table.py --help. Exit code 1 when a run fails.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_graph_table kernel_table.py kernels
