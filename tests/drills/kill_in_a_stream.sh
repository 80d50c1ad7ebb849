#!/usr/bin/env bash
# Feeds random batches to `pregel --watch`, and kills random ranks at random moments, within and between batches. Each batch must
# get its result once, with the bytes of an undisturbed job that recomputes (pagerank: that does not). A job in place that has
# one rank left is stopped by SIGTERM, and resumed on all.
#
#   tests/drills/kill_in_a_stream.sh [--recovery in-place|relaunch|all] [--batches N] [--times N]
#
#   --batches N    (200)
#   --times N      kills (20)
#   --algorithm (kcore), --graph SPEC (kron:scale=12), --ranks (4), --checkpoint-every (7), --seed, --limit, --keep: as for
#   kill_a_rank.sh
set -euo pipefail
source "$(dirname "$0")/lib/drill.sh"
run_drill kill_in_a_stream "in-place relaunch" "$@"
