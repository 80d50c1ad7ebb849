#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/asynchronous.md.
#
#   benchmarks/run_async.sh modes                  sync, block, async and adaptive on 2 ranks of this host
#   benchmarks/run_async.sh hosts [--rate 1gbit]   the same on four virtual hosts (root)
#   benchmarks/run_async.sh schedules              vertex computations of PageRank on small worlds, by schedule
#   benchmarks/run_async.sh snapshots              what a snapshot costs beside a checkpoint at a barrier
#   benchmarks/run_async.sh --skip-build ...       measures what is built already
#
# Further options (--rounds, --only, --ranks, --bin) are those of async_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
run_table python3 async_table.py pregel
