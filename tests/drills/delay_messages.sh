#!/usr/bin/env bash
# Runs without barriers whose packets are late by random times: random graphs, algorithms, modes, schedules and flush
# sizes. Each run must end, with the result of supersteps (ranks within 1e-6).
#
#   tests/drills/delay_messages.sh [RUNS]
#
# RUNS (500) on each of 2, 3, 4 and 7 ranks. A job that takes more than a minute and two seconds for each run hangs.
set -euo pipefail
source "$(dirname "$0")/../../scripts/lib/common.sh"
source "$repository/scripts/lib/mpi_env.sh"

runs=${1:-500}
case $runs in
  -h | --help) print_usage "$0"; exit 0 ;;
  "" | *[!0-9]*) echo "delay_messages.sh: $runs is no number of runs (see --help)" >&2; exit 2 ;;
esac

build_preset release pregel_async_tests
for ranks in 2 3 4 7; do
  SUPERSTEP_DELAYED_RUNS=$runs timeout $((60 + 2 * runs)) mpirun "${mpi_flags[@]}" -n "$ranks" \
    "$repository/build/release/tests/bin/pregel_async_tests" --gtest_filter='AsyncDelays.*'
done
say "$((4 * runs)) runs with delays ended with the right result in $SECONDS s"
