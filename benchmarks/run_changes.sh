#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/changing_graphs.md.
#
#   benchmarks/run_changes.sh batches                    results that follow batches, beside recomputed ones
#   benchmarks/run_changes.sh tolerances                 time and error of PageRank that follows small batches
#   benchmarks/run_changes.sh kernels                    ktruss, louvain, leiden beside igraph (python3-igraph, libigraph3)
#   benchmarks/run_changes.sh modularity [--graph FILE]  beside NetworkX (python3-networkx)
#   benchmarks/run_changes.sh --skip-build ...           measures what is built already
#
# Further options (--scale, --shares, --rounds, --bin) are those of changes_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table /usr/bin/python3 changes_table.py pregel graphgen # Debian's own Python, which has Debian's packages
