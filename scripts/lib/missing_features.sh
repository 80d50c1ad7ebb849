# shellcheck shell=bash
# What a build cannot do, and how to add it. Sourced after common.sh and mpi_env.sh.
# shellcheck source=scripts/lib/ulfm.sh
source "$(dirname "${BASH_SOURCE[0]}")/ulfm.sh"

has_python_package() { compgen -G "$1/python/superstep/_native*.so" >/dev/null; }

writes_parquet() (
  scratch=$(mktemp -d)
  trap 'rm -r "$scratch"' EXIT
  run_ranks 1 "$1/bin/pregel" degree --generate chain:n=2 --output "$scratch/degrees.parquet" >/dev/null 2>&1
)

# say_missing_features BUILD_DIRECTORY
say_missing_features() {
  local to_build=() from_conda=()
  [ -x "$1/bin/pstrain" ] || to_build+=("the programs other than pregel, for training, drills and scaling studies")
  has_python_package "$1" || to_build+=("the Python package")
  writes_parquet "$1" || from_conda+=("Parquet and Arrow files")
  has_ulfm || from_conda+=("recovery in place; a job that loses a rank is restarted from its checkpoint instead")
  if [ $((${#to_build[@]} + ${#from_conda[@]})) -eq 0 ]; then
    say "this build has all programs, the Python package, Parquet and recovery in place"
    return
  fi
  say "this build lacks"
  printf '   - %s\n' "${to_build[@]}" "${from_conda[@]}"
  if [ ${#from_conda[@]} -eq 0 ]; then
    say "to add that: scripts/quickstart.sh --full"
  elif conda_program >/dev/null; then
    say "to add that, with the libraries of conda-forge: scripts/quickstart.sh --full"
  else
    say "to add that, install micromamba, mamba or conda, and then: scripts/quickstart.sh --full"
    [ ${#to_build[@]} -eq 0 ] || echo "   Without one of them, the command adds only the programs and the Python package."
  fi
}
