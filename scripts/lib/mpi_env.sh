# shellcheck shell=bash disable=SC2034
# Starting MPI jobs on one machine the same way with Open MPI 4, Open MPI 5 and MPICH. Sourced. Sets mpi_flavour
# (openmpi4, openmpi5, mpich, other or none) and defines run_ranks. With SUPERSTEP_ULFM=1 in the environment
# (scripts/drills/with_openmpi5.sh) survivors of a dead rank go on. cmake/SuperstepMpiLauncher.cmake makes the same choice
# for the tests.

source "$(dirname "${BASH_SOURCE[0]:-$0}")/conda.sh"

# Containers often run as root, which Open MPI refuses unless told twice (PRTE: the runtime of Open MPI 5).
export OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1
export PRTE_ALLOW_RUN_AS_ROOT=1 PRTE_ALLOW_RUN_AS_ROOT_CONFIRM=1

mpi_flavour=none
mpi_flags=()
if command -v mpirun >/dev/null 2>&1; then
  # A rank that waits gives its core to a rank that works: needed as soon as there are more ranks than cores.
  case "$(mpirun --version 2>&1)" in
    *"(Open MPI) "[1-4].* | *"(OpenRTE) "[1-4].*)
      mpi_flavour=openmpi4
      mpi_flags=(--oversubscribe --bind-to none --mca mpi_yield_when_idle 1)
      ;;
    *"(Open MPI) "*)
      mpi_flavour=openmpi5
      # One host needs no network. Version 5 looks for one for a second, and complains at length where it finds none.
      mpi_flags=(--oversubscribe --bind-to none --mca mpi_yield_when_idle 1 --mca btl "self,sm")
      if [ "${SUPERSTEP_ULFM:-}" = 1 ]; then mpi_flags=(--with-ft ulfm "${mpi_flags[@]}"); fi
      ;;
    *HYDRA* | *MPICH*) mpi_flavour=mpich ;; # oversubscribes and leaves ranks unbound by default
    *) mpi_flavour=other ;;
  esac
fi

# run_ranks N COMMAND...: on this machine.
#
# After an error the launcher of Open MPI 4 adds up to thirteen lines to the one of the program. -q leaves them out, but also
# all else that the launcher has to say, which is said here instead. Open MPI 5 and MPICH have no such option.
run_ranks() {
  local ranks=$1 quiet=() status=0
  shift
  if [ "$mpi_flavour" = openmpi4 ]; then quiet=(-q); fi
  if ! command -v "$1" >/dev/null; then
    echo "run_ranks: cannot run $1: no such program, or not executable" >&2
    return 127
  fi
  # ob1 is what Open MPI takes on one host in the end; looking at the networks first takes 0.2 s.
  OMPI_MCA_pml=${OMPI_MCA_pml:-ob1} mpirun "${quiet[@]}" "${mpi_flags[@]}" -n "$ranks" "$@" || status=$?
  if [ ${#quiet[@]} -gt 0 ] && [ "$status" -gt 128 ]; then
    echo "run_ranks: a rank was ended by signal $((status - 128)) ($(kill -l $((status - 128)) 2>/dev/null || echo unknown))" >&2
  fi
  return "$status"
}
