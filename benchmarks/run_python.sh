#!/usr/bin/env bash
# Builds the native preset, unless --skip-build is given, and runs `benchmarks/run.py python` with that build's interpreter.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"
[[ " $* " =~ \ (--skip-build|--help|-h)\  ]] || configure_preset native
interpreter=$(sed -n 's/^Python_EXECUTABLE:[A-Z]*=//p' "$repository/build/native/CMakeCache.txt" 2>/dev/null || python_with numpy || echo python3)
exec "$interpreter" "$repository/benchmarks/run.py" python --preset native "$@"
