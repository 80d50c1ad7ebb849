#!/usr/bin/env bash
# Builds the native preset, unless --skip-build is given, and runs `benchmarks/run.py changes`.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/mpi_env.sh"
exec /usr/bin/python3 "$(dirname "$0")/run.py" changes --preset native "$@" # Debian's own Python, which has Debian's packages
