# shellcheck shell=bash
# Jobs whose ranks survive each other. Sourced.

# Whether the MPI in PATH can run them.
has_ulfm() {
  [[ $(ompi_info 2>/dev/null) == *'FT MPI support: yes'* ]] && mpirun --with-ft ulfm --version >/dev/null 2>&1
}

# use_ulfm_build DIRECTORY: exports the environment that scripts/drills/with_openmpi5.sh describes.
use_ulfm_build() {
  export SUPERSTEP_ULFM=1 SUPERSTEP_BUILD=$1 SUPERSTEP_BIN_DIR=$1/bin PATH=$1/bin:$PATH
  # The same for an mpirun without run_ranks: more ranks than cores, no pinning, no network on one host.
  export PRTE_MCA_rmaps_default_mapping_policy=:oversubscribe PRTE_MCA_hwloc_default_binding_policy=none
  export OMPI_MCA_mpi_yield_when_idle=1 OMPI_MCA_btl=self,sm
  # shellcheck source=scripts/lib/mpi_env.sh
  source "$(dirname "${BASH_SOURCE[0]}")/mpi_env.sh"
  export SUPERSTEP_MPI_FLAGS="${mpi_flags[*]}"
}
