#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/training.md.
#
#   benchmarks/run_resilience.sh stragglers                    backup workers and gradient coding
#   benchmarks/run_resilience.sh compression --data DIRECTORY  accuracy and bytes; the data of run_training.sh
#   benchmarks/run_resilience.sh network --data DIRECTORY      time to an accuracy at 200 Mbit/s (root)
#   benchmarks/run_resilience.sh corruption                    what each check finds, and what it costs
#   benchmarks/run_resilience.sh --skip-build ...              measures what is built already
#
# Further options (--schemes, --strategy, --batch, --rate, --rounds) are those of resilience_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table python3 resilience_table.py pstrain
