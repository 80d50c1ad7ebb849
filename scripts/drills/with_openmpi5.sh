#!/usr/bin/env bash
# Runs a command where MPI has ULFM (Open MPI 5), so that in-place recovery can be tested on a Debian 12 machine too.
#
#   scripts/drills/with_openmpi5.sh [--all] COMMAND [ARGUMENT...]
#
#   --all   build the tests as well, not only the programs
#
#   scripts/drills/with_openmpi5.sh mpirun --with-ft ulfm -n 4 pregel pagerank --generate kron:scale=12
#   scripts/drills/with_openmpi5.sh --all sh -c 'ctest --test-dir $SUPERSTEP_BUILD -L recovery'
#
# Where the MPI in PATH has ULFM, the command uses it and build/release. Otherwise it uses build/conda and the environment of
# environment.yml, which micromamba, mamba or conda creates below ${SUPERSTEP_CACHE:-$HOME/.cache/superstep}. Needs no root.
#
# The command finds in its environment
#   PATH             the programs of the build first
#   SUPERSTEP_ULFM   1; scripts/lib/mpi_env.sh then starts jobs with --with-ft ulfm
#   SUPERSTEP_MPI_FLAGS  the flags of that file for mpirun, --with-ft ulfm among them
#   SUPERSTEP_BUILD  the build directory
# and settings that let mpirun start more ranks than there are cores, also as root. The exit code is the command's; 77 without
# such an MPI and a package manager, 1 when the environment or the build fails, 2 for wrong usage.
set -euo pipefail
source "$(dirname "$0")/../lib/common.sh"
source "$repository/scripts/lib/ulfm.sh"

fail() {
  echo "with_openmpi5.sh: $*" >&2
  exit "${exit_code:-77}"
}

target=drivers/all
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) print_usage "$0"; exit 0 ;;
    --all) target=all; shift ;;
    --) shift; break ;;
    -*) exit_code=2 fail "unknown option $1 (see --help)" ;;
    *) break ;;
  esac
done
[ $# -gt 0 ] || exit_code=2 fail "no command given (see --help)"

if [ "${SUPERSTEP_ULFM:-}" = 1 ] && [ -d "${SUPERSTEP_BUILD:-}" ]; then
  exec "$@" # a drill within a drill
fi

preset=release
if ! has_ulfm; then
  conda_program >/dev/null || fail "this machine's MPI has no ULFM: install micromamba, mamba or conda to get one that has"
  preset=conda
  use_conda_forge || exit 1
fi
reconfigure=no build_preset "$preset" "$target" >&2 || exit 1

use_ulfm_build "$repository/build/$preset"
exec "$@"
