#!/usr/bin/env bash
# Runs a drill on the programs of one build, so that it builds nothing itself:
#   in_build.sh BUILD_DIRECTORY ulfm|any COMMAND...
# Exit code 77 if it needs ULFM and the MPI has none.
set -euo pipefail
# shellcheck source=scripts/lib/ulfm.sh
source "$(dirname "$0")/../../scripts/lib/ulfm.sh"

export SUPERSTEP_BIN_DIR=$1/bin
if [ "$2" = ulfm ]; then
  has_ulfm || { echo "SKIPPED: this MPI has no ULFM"; exit 77; }
  use_ulfm_build "$1"
fi
exec "${@:3}"
