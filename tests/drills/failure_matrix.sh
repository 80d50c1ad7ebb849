#!/usr/bin/env bash
# Crosses launchers, events and programs on three nodes, with the default options of supervise and the batch scripts.
# All events come from outside. Needs root.
#
#   tests/drills/failure_matrix.sh [--clusters A,B] [--launchers A,B] [--events A,B] [--programs A,B] [--sample N]
#
#   --clusters    hosts (virtual_cluster.sh), slurm (scripts/slurm/local_slurm.sh)
#   --launchers   openmpi4, openmpi5, ulfm (Open MPI 5 with --with-ft ulfm), srun (under Slurm only)
#   --events        rank    a rank is killed: the undisturbed result, without ULFM on all ranks
#                   node    a node is lost: the undisturbed result, on all ranks of the other nodes
#                   limit   the warning before the time limit: a checkpoint, and after a requeue the undisturbed result
#                   start   one task fails at every start: an error, a code other than 0, and no requeue
#   --programs    pregel, pstrain, torch (a Job; on fewer ranks its weights may differ by 1e-5)
#   --sample N    the lost node of pregel under Open MPI 5 on both clusters, and N further cases that --seed (1) draws
#   --limit S     seconds after which a case counts as a hang (400)
#
# The default is all of each. Open MPI 4 is the system's, with build/release; Open MPI 5 and PyTorch are conda-forge's,
# with build/conda. SUPERSTEP_OPENMPI4_PYTHON may name a Python with PyTorch that can load the package of build/release.
# A case that cannot run here is listed as skipped. The exit code is 77 if all are.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=scripts/lib/common.sh
source "$here/../../scripts/lib/common.sh"

case "${1:-}" in
  -h | --help) print_usage "$0" && exit 0 ;;
esac
if [ "$(id -u)" -ne 0 ]; then
  say "virtual hosts and the local Slurm need root"
  exit 77
fi

# describe_platform PRESET: builds it, and saves its environment under the name of its MPI.
describe_platform() {
  reconfigure=no build_preset "$1" drivers/all >&2
  if [ -d "$repository/build/$1/python/superstep" ]; then reconfigure=no build_preset "$1" python/all >&2; fi
  # shellcheck source=scripts/lib/mpi_env.sh
  source "$repository/scripts/lib/mpi_env.sh"
  SUPERSTEP_BIN_DIR=$repository/build/$1/bin PYTHONPATH=$repository/build/$1/python env -0 >"$platforms/$mpi_flavour"
}

platforms=$(mktemp -d)
trap 'rm -r "$platforms"' EXIT
(describe_platform release)
if [ ! -f "$platforms/openmpi5" ] && conda_program >/dev/null; then
  (use_conda_forge && describe_platform conda)
fi
PYTHONDONTWRITEBYTECODE=1 python3 "$here/lib/failure_matrix.py" --platforms "$platforms" "$@"
