#!/usr/bin/env bash
# Kills, or freezes, a random rank of pstrain at a random moment. sync, local and allreduce must end with the bits of the
# undisturbed run, the others with its loss. Where a worker dies in place, or a server with a replica, no acknowledged update
# may be lost; with a dead server async and ssp train a model whose weights count the pushes of each worker.
#
#   tests/drills/kill_in_training.sh [--recovery WAY] [--strategies A,B] [--victim WHO] [--freeze] [--times N]
#
#   --recovery in-place|memory|relaunch|all   as for kill_a_rank.sh (default all)
#   --strategies A,B            (sync,async,ssp,local,easgd,gossip,allreduce); also pushsum and adpsgd, and the modes
#                               pipeline, tensor, zero, federated, secure and streamed, which must end with the same bits
#   --victim any|worker|server  (any); servers have one replica when they are the victims
#   --freeze                    kill -STOP, and --timeout 1 for the job
#   --times N                   blows for each strategy (5)
#   --spares N                  so many of the ranks are spares (0); not for a relaunch
#   --options="OPTION…"         further options of pstrain
#   --ranks (4), --checkpoint-every (100), --seed, --limit, --keep: as for kill_a_rank.sh
set -euo pipefail
source "$(dirname "$0")/lib/drill.sh"
drilled_program=pstrain run_drill kill_in_training "in-place memory relaunch" "$@"
