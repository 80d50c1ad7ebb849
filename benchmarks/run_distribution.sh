#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/partitioning.md, and that of confined recovery.
#
#   benchmarks/run_distribution.sh partitions [--graph FILE]  edges cut, and the pay-back checked by running
#   benchmarks/run_distribution.sh hubs                       balance and time with and without the vertex cut
#   benchmarks/run_distribution.sh network [--rate 1gbit]     the exchange on four virtual hosts (root)
#   benchmarks/run_distribution.sh recovery                   confined recovery beside a full rollback
#   benchmarks/run_distribution.sh --skip-build ...           measures what is built already
#
# Further options (--rounds, --bin) are those of distribution_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table python3 distribution_table.py pregel graphgen
