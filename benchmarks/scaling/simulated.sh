#!/usr/bin/env bash
# The studies of benchmarks/results/simulation.md: our programs on simulated clusters. Needs SimGrid (libsimgrid-dev).
#
#   benchmarks/scaling/simulated.sh [--skip-build] STUDY [--hosts 4,16,64] [--results DIR]
#
#   allreduce    every algorithm on many hosts and sizes; --ranks-per-host 4 for the node-aware one
#   textbook     the naive and the chunked ring beside their formulas
#   graphs       PageRank, BFS and components: strong and weak scaling, and the bits of one real rank
#   techniques   partitions, vertex cut, hidden and compressed exchange
#   tree         shortest paths on a binary tree, as in the Pregel paper, and on a Kronecker graph (half an hour, 11 GB)
#   training     strategies with workers whose speeds have a long tail
#   bits_of_training   64 simulated workers against the same on 2 real ranks
#   intervals    checkpoint intervals against simulated failures; needs no SimGrid
#   validation   simulated against virtual hosts; needs root
#
# Prints tables. With --results they are also written as CSV, for scripts/plots/simulated.py.
set -euo pipefail
source "$(dirname "$0")/../../scripts/lib/common.sh"
take_table_arguments "$@"
source "$repository/scripts/lib/mpi_env.sh"
if [ "$skip_build" = no ] && [ "${1:-}" != intervals ]; then
  command -v smpicxx >/dev/null || { echo "simulated.sh: SimGrid is not installed (Debian: libsimgrid-dev)" >&2; exit 2; }
  build_preset simulated >&2
  build_preset release pregel pstrain ringbench >&2
fi
PYTHONDONTWRITEBYTECODE=1 exec python3 "$repository/benchmarks/scaling/simulated.py" ${arguments[@]+"${arguments[@]}"}
