#!/usr/bin/env bash
# Kills all ranks of one virtual host (virtual_cluster.sh) at once. The job has nothing on disk and must go on from the
# copies in the memory of the other hosts, not from its start. Needs root.
#
#   tests/drills/kill_a_node.sh [--jobs A,B] [--layouts A,B] [--hosts H] [--times N]
#
#   --jobs A,B      (all of them)
#                     pregel      PageRank with --checkpoint-memory: the bytes of an undisturbed run
#                     sync        pstrain with --replicas 1: the bits of an undisturbed run, no update lost
#                     async       the same: the loss of an undisturbed run, no update lost
#                     checkpoint  pstrain with --checkpoint-memory and no replica: the bits of an undisturbed run
#   --layouts A,B   how ranks are dealt to the hosts (block,cyclic)
#   --hosts H       (3)
#   --times N       runs for each job and layout (3). The first loses the last host, the next the one before, and so on
#   --ranks (6), --graph (kron:scale=10), --iterations (30), --checkpoint-every (5), --seed, --limit, --keep: as for
#                   kill_a_rank.sh
set -euo pipefail
# shellcheck source=/dev/null
source "$(dirname "$0")/lib/drill.sh"
run_drill kill_a_node memory "$@"
