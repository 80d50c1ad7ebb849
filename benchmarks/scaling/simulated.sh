#!/usr/bin/env bash
# Builds the simulated and release presets, unless --skip-build is given, and runs `benchmarks/run.py simulated`.
set -euo pipefail
source "$(dirname "$0")/../../scripts/lib/mpi_env.sh"
exec "$(dirname "$0")/../run.py" simulated --preset release "$@"
