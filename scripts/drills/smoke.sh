#!/usr/bin/env bash
# The shortest run that shows all ways of recovery at work: the tests with the label `drill` (tests/drills/CMakeLists.txt), each
# on a build where it can run. About five minutes once everything is built.
#
#   scripts/drills/smoke.sh [--relaunch-only]
#
#   --relaunch-only      leave out what needs an MPI that survives deaths
#
# Where the machine's own MPI does not survive them, a conda-forge environment with one that does is made once
# (with_openmpi5.sh; a few minutes, and a second build). What cannot be had is left out, with a line that says so.
set -euo pipefail
drills=$(cd "$(dirname "$0")" && pwd)
source "$drills/../lib/common.sh"
source "$repository/scripts/lib/ulfm.sh"

only=no
case "${1:-}" in
  -h | --help) print_usage "$0"; exit 0 ;;
  --relaunch-only) only=yes ;;
  "") ;;
  *) echo "smoke.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac

drills_of() { reconfigure=no "$repository/scripts/test.sh" --preset "$1" -L '^drill$' "${@:2}"; }

if [ "$only" = yes ]; then
  drills_of release -LE '^(ulfm|slurm)$'
elif has_ulfm; then
  drills_of release
elif conda_program >/dev/null; then
  status=0
  drills_of conda -L '^ulfm$' || status=1
  drills_of release -LE '^ulfm$' || status=1
  [ "$status" -eq 0 ]
else
  say "SKIPPED: recovery in place, as no MPI with ULFM can be had here"
  drills_of release -LE '^(ulfm|slurm)$'
fi || exit 1
say "all drills passed in $SECONDS s"
