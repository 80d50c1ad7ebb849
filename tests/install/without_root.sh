#!/usr/bin/env bash
# A user without root installs a build into a directory of their own, moves it, loads its environment module and runs all
# programs. Root does this as the user nobody.
#   without_root.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
source_dir=$1
build_dir=$2
if [ "$(id -u)" -eq 0 ]; then
  nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups)
  if ! "${nobody[@]}" test -r "$0" -a -r "$build_dir/cmake_install.cmake" -a -x "$(command -v cmake)"; then
    echo "SKIPPED: the checkout is closed to other users, or there is no setpriv to become one"
    exit 77
  fi
  exec "${nobody[@]}" bash "$0" "$@"
fi
source "$source_dir/scripts/lib/mpi_env.sh"
SUPERSTEP_PYTHON=$(sed -n 's/^Python_EXECUTABLE:[A-Z]*=//p' "$build_dir/CMakeCache.txt") # that the Python package is built for
export SUPERSTEP_PYTHON
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "failed: $BASH_COMMAND"' ERR
cd "$work"
export HOME=$work SUPERSTEP_MPI_FLAGS="${mpi_flags[*]}"
unset MANPATH PYTHONPATH

# `cmake --install` leaves a list of files in the build directory, which is not this user's.
mkdir build
sed "s|file(WRITE \"$build_dir/|file(WRITE \"$work/|" "$build_dir/cmake_install.cmake" >build/cmake_install.cmake
cmake --install build --prefix "$work/first" >install.log 2>&1 || { tail install.log; exit 1; }
mv first moved

if command -v modulecmd >/dev/null; then
  before=$PATH
  eval "$(modulecmd bash use "$work/moved/share/modulefiles")"
  eval "$(modulecmd bash load superstep)"
  [ -f "$SUPERSTEP_DROP_IN" ]
  if command -v man >/dev/null; then [ "$(man -w pregel)" = "$work/moved/share/man/man1/pregel.1" ]; fi
  bash "$source_dir/packaging/run_programs.sh" moved
  eval "$(modulecmd bash unload superstep)"
  [ "$PATH${SUPERSTEP_DROP_IN:-}${PYTHONPATH:-}" = "$before" ]
  echo "the module: loads and unloads"
else
  echo "SKIPPED: the module, as Environment Modules are not installed"
  PATH=$work/moved/bin:$PATH PYTHONPATH=$work/moved/lib/python3/dist-packages bash "$source_dir/packaging/run_programs.sh" moved
fi
