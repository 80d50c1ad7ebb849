#!/usr/bin/env bash
# Builds a package of this checkout, leaves it in DIRECTORY (build/package) and prints its path.
#
#   scripts/package.sh [--deb | --conda | --wheel] [DIRECTORY] [-- ARGUMENT...]
#
#   --deb    the Debian package (default); needs what scripts/install_dependencies.sh installs, with --python for the Python package
#   --conda  the conda package; needs only rattler-build. DIRECTORY becomes a conda channel
#   --wheel  the wheel for python3, or for $SUPERSTEP_PYTHON; needs pip and the dependencies of a build from source
#
# ARGUMENTs go to cpack, `rattler-build build` or `pip wheel`. docs/reference/packages.md describes the packages.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/lib/common.sh"

refuse() {
  echo "package.sh: $* (see --help)" >&2
  exit 2
}

build_deb() {
  if conda_is_active; then refuse "a Debian package needs the system's libraries: deactivate the conda environment"; fi
  build_preset package
  run_logged "$build/cpack.log" cpack --config "$build/CPackConfig.cmake" -B "$directory" "$@"
}

build_conda() {
  command -v rattler-build >/dev/null || refuse "rattler-build is not installed; conda-forge has it"
  SUPERSTEP_VERSION=$(sed -n 's/^project(Superstep VERSION \([^ ]*\).*/\1/p' "$repository/CMakeLists.txt")
  CCACHE_DIR=${CCACHE_DIR:-$(ccache --get-config cache_dir 2>/dev/null || echo "$build/ccache")}
  export SUPERSTEP_VERSION CCACHE_DIR
  say "build and test the conda package (log: build/package/conda.log)"
  # Without a build id the paths are the same in every build, which ccache needs.
  run_build "$build/conda.log" rattler-build build --recipe "$repository/packaging/conda" --channel conda-forge \
    --output-dir "$directory" --no-build-id --log-style plain "$@"
  chmod +r "$directory"/*/superstep*.conda # rattler-build leaves it readable by its owner alone
}

build_wheel() {
  local python=${SUPERSTEP_PYTHON:-python3}
  if "$python" -c 'import numpy, pybind11, scikit_build_core' 2>/dev/null; then
    set -- --no-build-isolation "$@" # nothing to download
  fi
  say "build the wheel (log: build/package/wheel.log)"
  run_build "$build/wheel.log" "$python" -m pip wheel --verbose --no-deps --wheel-dir "$directory" "$@" "$repository"
}

kind=
directory=
while [ $# -gt 0 ]; do
  argument=$1
  shift
  case "$argument" in
    -h | --help)
      print_usage "$0"
      exit 0
      ;;
    --deb | --conda | --wheel)
      [ -z "$kind" ] || refuse "--$kind and $argument exclude each other"
      kind=${argument#--}
      ;;
    --) break ;;
    -*) refuse "unknown option $argument" ;;
    *)
      [ -z "$directory" ] || refuse "more than one directory: $directory and $argument"
      directory=$argument
      ;;
  esac
done

build=$repository/build/package
kind=${kind:-deb}
directory=${directory:-$build}
export CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-$jobs}
mkdir -p "$build" "$directory"
touch "$build/$kind.started"
"build_$kind" "$@"
find -H "$directory" -maxdepth 2 -name "superstep*.${kind/wheel/whl}" -newer "$build/$kind.started"
