#!/usr/bin/env bash
# Prints the tables of benchmarks/results/drop_in.md: how many times faster MPI's collectives are with the drop-in.
#
#   benchmarks/run_drop_in.sh TABLE [--runs N] [--build DIRECTORY] [--skip-build]
#
#   node      MPI_Allreduce on 2 and 4 ranks of this machine
#   busy      the same beside a job that keeps all cores busy
#   others    MPI_Reduce_scatter_block, MPI_Allgather and MPI_Bcast
#   hosts     all four on 4 virtual hosts (root, Open MPI 4)
#   openmpi   MPI_Allreduce against each component for one node that Open MPI 5 has; where this machine has
#             version 4, by scripts/drills/with_openmpi5.sh. With --openmpi PREFIX against those of the Open MPI there:
#             xhc comes with version 6
#   mpich     MPI_Allreduce against release_gather of the MPICH below --mpich PREFIX or $MPICH_ROOT. Debian 12's MPICH
#             leaves shared memory to UCX and ignores the setting; conda-forge's has it
#
# The drop-in is built for this processor, in build/native (for another MPI in build/native-mpich or
# build/native-openmpi) or in DIRECTORY.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
# Settings of with_openmpi5.sh: under ULFM the drop-in takes nothing, and ranks shall have a core each.
unset SUPERSTEP_ULFM PRTE_MCA_hwloc_default_binding_policy OMPI_MCA_mpi_yield_when_idle
source "$repository/scripts/lib/mpi_env.sh"
if [ "${1:-}" = openmpi ] && [ "$mpi_flavour" = openmpi4 ] && [[ "$*" != *--openmpi* ]]; then
  exec "$repository/scripts/drills/with_openmpi5.sh" "$repository/benchmarks/run_drop_in.sh" "$@"
fi
options=(--launcher "mpirun ${mpi_flags[*]}")
if [ -n "${SUPERSTEP_BUILD:-}" ]; then options+=(--build "$SUPERSTEP_BUILD/drop-in"); fi
if [ "$skip_build" = yes ]; then options+=(--skip-build); fi
exec python3 "$repository/benchmarks/drop_in_table.py" "${options[@]}" ${arguments[@]+"${arguments[@]}"}
