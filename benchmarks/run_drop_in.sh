#!/usr/bin/env bash
# Builds the native preset, unless --skip-build is given, and runs `benchmarks/run.py drop-in`.
# Where this machine has Open MPI 4, the study openmpi runs under scripts/drills/with_openmpi5.sh.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"
# Settings of with_openmpi5.sh: under ULFM the drop-in takes nothing, and ranks shall have a core each.
unset SUPERSTEP_ULFM PRTE_MCA_hwloc_default_binding_policy OMPI_MCA_mpi_yield_when_idle
source "$repository/scripts/lib/mpi_env.sh"
if [ "${1:-}" = openmpi ] && [ "$mpi_flavour" = openmpi4 ] && ! [[ " $* " =~ \ (--openmpi|--help|-h\ ) ]]; then
  exec "$repository/scripts/drills/with_openmpi5.sh" "$repository/benchmarks/run_drop_in.sh" "$@"
fi
exec "$repository/benchmarks/run.py" drop-in --preset native ${SUPERSTEP_BUILD:+--build "$SUPERSTEP_BUILD/drop-in"} "$@"
