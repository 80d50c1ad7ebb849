#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/collectives.md: reduce-scatter, all-gather, broadcast and all-to-all
# beside MPI's, on this machine and (root, Open MPI 4) on 4 virtual hosts. Exit code 1 for a wrong result.
#
#   benchmarks/run_collectives.sh [--skip-build]
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table python3 collectives_table.py ringbench
