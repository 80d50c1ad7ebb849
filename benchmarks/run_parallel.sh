#!/usr/bin/env bash
# Builds the native preset, unless --skip-build is given, and runs `benchmarks/run.py parallel`.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/mpi_env.sh"
exec "$(dirname "$0")/run.py" parallel --preset native "$@"
