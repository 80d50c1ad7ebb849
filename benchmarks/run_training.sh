#!/usr/bin/env bash
# Builds the release preset, unless SUPERSTEP_BIN_DIR is set, and runs `benchmarks/run.py training`.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/mpi_env.sh"
exec "$(dirname "$0")/run.py" training --preset release ${SUPERSTEP_BIN_DIR:+--bin "$SUPERSTEP_BIN_DIR"} "$@"
