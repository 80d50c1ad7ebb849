#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/training.md and docs/reference/training_performance.md.
#
#   benchmarks/run_parallel.sh bubble                      pipelines against (p-1)/(m+p-1)
#   benchmarks/run_parallel.sh memory                      bytes a rank under each kind of parallelism
#   benchmarks/run_parallel.sh federated --data DIRECTORY  accuracy of the methods; the data of run_training.sh
#   benchmarks/run_parallel.sh pytorch --data DIRECTORY    samples a second beside PyTorch (Debian: python3-torch)
#   benchmarks/run_parallel.sh --skip-build ...            measures what is built already
#
# Further options (--models, --rounds, --python) are those of parallel_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table python3 parallel_table.py pstrain
