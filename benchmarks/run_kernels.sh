#!/usr/bin/env bash
# Builds the release preset, unless --skip-build is given, and runs `benchmarks/run.py kernels`. With --thin first, runs `thin`.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/mpi_env.sh"
if [ "${1:-}" = --thin ]; then exec "$(dirname "$0")/run.py" thin --preset release "${@:2}"; fi
exec "$(dirname "$0")/run.py" kernels --preset release "$@"
