# shellcheck shell=bash
# conda-forge as a platform. Sourced. Activates the environment that install_dependencies.sh has chosen for this checkout,
# if there is one.

superstep_cache=${SUPERSTEP_CACHE:-${HOME:-/tmp}/.cache/superstep}
chosen_environment=$(cd "$(dirname "${BASH_SOURCE[0]:-$0}")/../.." && pwd)/build/environment

# An environment without a compiler and MPI, such as conda's `base`, does not count.
conda_is_active() { [ -n "${CONDA_PREFIX:-}" ] && [ -x "$CONDA_PREFIX/bin/c++" ] && [ -x "$CONDA_PREFIX/bin/mpicxx" ]; }

# Prints the package manager, or fails.
conda_program() {
  local program
  for program in micromamba "${MAMBA_EXE:-mamba}" "${CONDA_EXE:-conda}"; do
    if command -v "$program"; then return; fi
  done
  return 1
}

# create_environment NAME FILE: in $superstep_cache/NAME, unless it was already made from the same file. Needs common.sh.
create_environment() (
  new_prefix=$superstep_cache/$1
  mkdir -p "$superstep_cache" && exec 9>"$new_prefix.lock" || exit
  flock 9 || true # some home directories have no locks
  if cmp -s "$2" "$new_prefix/made_from.yml"; then exit; fi
  program=$(conda_program) || { echo "${2##*/} needs micromamba, mamba or conda" >&2; exit 1; }
  say "installing the packages of ${2##*/} into $new_prefix (log: $new_prefix.log)" >&2
  rm -rf "$new_prefix"
  run_logged "$new_prefix.log" "$program" env create --yes --prefix "$new_prefix" --file "$2" && cp "$2" "$new_prefix/made_from.yml"
)

# activate_environment PREFIX
activate_environment() {
  unset CC CXX LD_LIBRARY_PATH # those of the system's compiler and MPI
  export CONDA_PREFIX=$1 PATH=$1/bin:$PATH
}

if ! conda_is_active && [ -d "$chosen_environment" ]; then activate_environment "$(readlink "$chosen_environment")"; fi
