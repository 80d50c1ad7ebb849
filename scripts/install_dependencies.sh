#!/usr/bin/env bash
# Installs what Superstep is built from: Debian's packages (as root or through sudo) where GCC 16 and CMake 4.4 are
# in PATH, or else conda-forge's, which include both.
#
#   scripts/install_dependencies.sh [--python | --full | --tests] [--list]
#
#   --python  also what the Python package is built from
#   --full    conda-forge's, for Parquet and recovery in place; without micromamba, mamba or conda, as --python with
#             pandas and Numba
#   --tests   as --python, and also what the tests use, such as a browser for the live view; tests are skipped where
#             these cannot be had
#
# Does nothing when everything is there, and does not touch an MPI that is installed already (Open MPI or MPICH, also
# from a cluster's modules). --list prints the Debian packages.
#
# An active conda environment with a compiler and MPI is used as it is. Where Debian's packages will not do, micromamba,
# mamba or conda creates the environment of environment.yml below ${SUPERSTEP_CACHE:-$HOME/.cache/superstep}. The link
# build/environment then makes all scripts of this checkout use it; remove the link to go back.
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"

packages=(ninja-build libboost-serialization-dev libhdf5-dev zlib1g-dev libdeflate-dev libzstd-dev liblzma-dev libbz2-dev
  libfmt-dev libspdlog-dev nlohmann-json3-dev libcli11-dev libgtest-dev libeigen3-dev libcpp-httplib-dev python3
  libhwy-dev libpugixml-dev libscotch-dev libsodium-dev
  libfast-float-dev libutfcpp-dev libhwloc-dev hdf5-tools) # h5dump, which the guide uses
mpi_packages=(openmpi-bin libopenmpi-dev)

# Chromium and what drives it.
test_packages=(chromium chromium-driver python3-selenium)
python_packages=(pybind11-dev python3-dev python3-numpy)
python_test_packages=(python3-pytest python3-pandas python3-scipy python3-networkx python3-sklearn python3-mpi4py
  python3-nbclient python3-ipykernel python3-pip python3-h5py python3-matplotlib python3-numba)
for_tests=no prefers_conda=no
if [ "${1:-}" = --python ]; then
  shift
  packages+=("${python_packages[@]}")
elif [ "${1:-}" = --full ]; then
  shift
  packages+=("${python_packages[@]}" python3-pandas python3-numba)
  if ! conda_is_active && conda_program >/dev/null; then prefers_conda=yes; fi
elif [ "${1:-}" = --tests ]; then
  shift
  for_tests=yes
fi

case "${1:-}" in
  "") ;;
  --list)
    printf '%s\n' "${packages[@]}" "${mpi_packages[@]}"
    exit 0
    ;;
  -h | --help)
    print_usage "$0"
    exit 0
    ;;
  *)
    echo "install_dependencies.sh: unknown option $1 (see --help)" >&2
    exit 2
    ;;
esac

if ! command -v mpicxx >/dev/null 2>&1 || ! command -v mpirun >/dev/null 2>&1; then
  packages+=("${mpi_packages[@]}")
fi

# The versions are those of cmake/SuperstepCompiler.cmake and CMakeLists.txt.
has_toolchain() {
  "${CXX:-c++}" -xc++ -E - <<<$'#if __GNUC__ < 16 && __clang_major__ < 22\n#error\n#endif' &&
    cmake -P /dev/stdin <<<'cmake_minimum_required(VERSION 4.4)'
} >/dev/null 2>&1

may_use_apt() { [ "$(id -u)" -eq 0 ] || sudo -n true 2>/dev/null || { [ -t 0 ] && sudo -v 2>/dev/null; }; }

# install_missing LOG PACKAGE...: sets `missing`.
install_missing() {
  mapfile -t missing < <(missing_packages "${@:2}")
  [ ${#missing[@]} -gt 0 ] || return 0
  may_use_apt || return
  say "dependencies: installing ${missing[*]} (log: build/$1.log)"
  install_packages "$1" "${missing[@]}"
}

install_for_tests() {
  install_missing install_python_dependencies "${python_packages[@]}" "${python_test_packages[@]}" ||
    cannot_run "tests of the Python package, as ${missing[*]} cannot be installed"
  install_missing install_test_dependencies "${test_packages[@]}" ||
    cannot_run "the test of the live view in a browser, as ${missing[*]} cannot be installed"
  install_missing install_test_tools iproute2 groff-base gfortran ||
    cannot_run "tests of virtual hosts, manual pages or Fortran, as ${missing[*]} cannot be installed"
  command -v clang-format >/dev/null || install_missing install_clang_format clang-format ||
    cannot_run "the check of the format, as clang-format cannot be installed"
  command -v modulecmd >/dev/null || install_missing install_modules environment-modules ||
    cannot_run "the test of the environment module, as environment-modules cannot be installed"
}

choose_conda_forge() {
  use_conda_forge
  mkdir -p "$repository/build"
  ln -sfn "$CONDA_PREFIX" "$chosen_environment"
  say "dependencies: from conda-forge, in $CONDA_PREFIX"
}

if [ "$prefers_conda" = yes ] || { conda_is_active && [ "$CONDA_PREFIX" -ef "$chosen_environment" ]; }; then
  choose_conda_forge # again, as environment.yml may have changed
elif conda_is_active; then
  say "dependencies: from the active environment $CONDA_PREFIX"
elif has_toolchain && command -v dpkg-query >/dev/null && install_missing install_dependencies "${packages[@]}"; then
  command -v ccache >/dev/null || install_missing install_ccache ccache ||
    say "dependencies: without ccache, which cannot be installed; it only makes later builds faster"
  [ "$for_tests" = no ] || install_for_tests
  say "dependencies: all installed"
elif [ -f "$repository/build/release/build.ninja" ] && ! grep -qs / "$repository/build/release/platform"; then
  say "dependencies: those that build/release was configured with" # by hand, as with a cluster's modules
elif conda_program >/dev/null; then
  choose_conda_forge
elif ! has_toolchain; then
  echo "install_dependencies.sh: Superstep needs GCC 16 (as c++, or named in CXX) and CMake 4.4" >&2
  echo "Put both in PATH, or install micromamba, mamba or conda, which need no root, and run this again." >&2
  exit 1
elif command -v dpkg-query >/dev/null; then
  echo "install_dependencies.sh: apt cannot install ${missing[*]}" >&2
  echo "Ask for these packages, or install micromamba, mamba or conda, which need no root, and run this again." >&2
  exit 1
else
  echo "neither apt nor micromamba, mamba or conda: make sure these (or their equivalents) are installed: ${packages[*]}"
fi
