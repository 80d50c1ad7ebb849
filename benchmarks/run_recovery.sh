#!/usr/bin/env bash
# Runs both studies of `benchmarks/run.py recovery`: checkpoints with the native preset, then recovery on an MPI with ULFM.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"
status=0
"$repository/benchmarks/run.py" recovery checkpoints --preset native "$@" || status=$?
if [ "$status" -gt 1 ] || [[ " $* " =~ \ (--help|-h)\  ]]; then exit "$status"; fi
"$repository/scripts/drills/with_openmpi5.sh" "$repository/benchmarks/run.py" recovery recovery --recovery-scale 18 "$@" || status=1
exit "$status"
