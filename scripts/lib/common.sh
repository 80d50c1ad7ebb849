# shellcheck shell=bash
# Small things the scripts share. Sourced; sets repository (its root) and jobs.
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
source "$repository/scripts/lib/conda.sh"

# Compilers at once: one a core, but not more than memory allows (about 1.5 GB each), or a small machine would swap.
cores=$(nproc 2>/dev/null || echo 2)
memory_gb=$(awk '/MemAvailable/ {print int($2 / 1048576)}' /proc/meminfo 2>/dev/null || echo 4)
jobs=$((memory_gb * 2 / 3))
[ "$jobs" -le "$cores" ] || jobs=$cores
[ "$jobs" -ge 1 ] || jobs=1

say() { printf '== %s\n' "$*"; }

# cannot_run "WHAT, as REASON": says that a check is left out. With SUPERSTEP_STRICT_CHECKS=1, as in continuous integration, it fails.
cannot_run() {
  if [ "${SUPERSTEP_STRICT_CHECKS:-}" = 1 ]; then
    say "FAILED: cannot run $*" >&2
    return 1
  fi
  say "SKIPPED: $*"
}

# Prints the comment at the head of a script as its --help.
print_usage() { awk 'NR > 1 { if (!/^#/) exit; sub(/^# ?/, ""); print }' "$1"; }

# run_logged LOG COMMAND...: silent when the command succeeds, else the end of its output and its exit code.
run_logged() {
  local log=$1
  shift
  mkdir -p "$(dirname "$log")"
  local status=0
  "$@" >"$log" 2>&1 || status=$?
  if [ "$status" -ne 0 ]; then
    printf 'failed (exit code %s): %s\n' "$status" "$*" >&2
    grep -nE 'error:|Error |FAILED:' "$log" | head -20 >&2 || true # it may have been stopped from outside
    printf -- '--- end of %s\n' "$log" >&2
    tail -n 40 "$log" >&2
  fi
  return "$status"
}

# The last "[STEP/STEPS]" of a build's log, as "STEP of STEPS steps"; nothing before the first.
build_progress() { tail -c 2000 "$1" 2>/dev/null | grep -oE '\[[0-9]+/[0-9]+\]' | tail -n 1 | tr -d '[]' | sed 's,/, of ,; s,$, steps,'; }

# run_build LOG COMMAND...: run_logged that says how far the build is: on a terminal every second on one line, else every
# minute on a line of its own.
run_build() {
  local log=$1 build polls=0 seconds=0 status=0
  rm -f "$log" # its progress would be taken for that of this build
  run_logged "$@" &
  build=$!
  while sleep 0.2 && kill -0 "$build" 2>/dev/null; do
    polls=$((polls + 1))
    [ $((polls % 5)) -eq 0 ] || continue
    seconds=$((seconds + 1))
    if [ -t 1 ]; then
      printf '\r   %s' "$(build_progress "$log")"
    elif [ $((seconds % 60)) -eq 0 ]; then
      printf '   %s, %s min\n' "$(build_progress "$log")" $((seconds / 60))
    fi
  done
  wait "$build" || status=$?
  if [ -t 1 ]; then printf '\r%40s\r' ''; fi
  return "$status"
}

# Activates the environment of environment.yml, which is created when first needed.
use_conda_forge() {
  create_environment conda "$repository/environment.yml" && activate_environment "$superstep_cache/conda"
}

# Sets check_tools to the directory of the linters and MkDocs, and installs them where there is a package manager.
install_check_tools() {
  check_tools=$superstep_cache/check/bin
  ! conda_program >/dev/null || create_environment check "$repository/scripts/lib/check_tools.yml"
}

# directory_of_preset NAME: relative to the repository.
directory_of_preset() {
  if [ "$1" = ci ]; then echo build/release; else echo "build/${1#ci-}"; fi
}

# What configuring finds or records, beside the files that Ninja watches by itself.
configuration_inputs() {
  echo "$1 ${CONDA_PREFIX:-} ${CMAKE_PREFIX_PATH:-} ${LOADEDMODULES:-}"
  command -v ccache python3 mpicxx || true
  git describe --always --dirty 2>/dev/null || true
  stat -c '%n %y' CMakePresets.json CMakeUserPresets.json /var/lib/dpkg/status "${CONDA_PREFIX:-}/conda-meta" \
    "$(directory_of_preset "$1")/CMakeCache.txt" 2>/dev/null || true
}

# configure_preset NAME: unless nothing has changed since the last time. A directory that was configured for another platform
# (the system's packages, or a conda environment) is configured afresh.
configure_preset() (
  preset=$1 fresh=() platform=system
  directory=$(directory_of_preset "$preset")
  if conda_is_active; then platform=$CONDA_PREFIX; fi
  cd "$repository" && mkdir -p "$directory" && exec 9>"$directory/lock" || exit
  flock 9 || true # some file systems have no locks

  if [ -f "$directory/platform" ] && [ "$(cat "$directory/platform")" != "$platform" ]; then
    fresh=(--fresh)
  elif [ -f "$directory/build.ninja" ]; then
    [ "${reconfigure:-yes}" = yes ] || exit 0 # a drill takes the build as it is
    if configuration_inputs "$preset" | cmp -s - "$directory/configured_with"; then
      run_logged "$directory/configure.log" cmake --build "$directory" --target build.ninja
      exit
    fi
  fi
  run_logged "$directory/configure.log" cmake --preset "$preset" "${fresh[@]}" || exit
  configuration_inputs "$preset" >"$directory/configured_with"
)

# build_preset NAME [TARGET...]: configures and builds.
build_preset() (
  preset=$1
  shift
  targets=()
  [ $# -eq 0 ] || targets=(--target "$@")
  directory=$(directory_of_preset "$preset")
  say "configure and build $preset on $jobs cores (log: $directory/build.log)"
  configure_preset "$preset" || exit
  cd "$repository" && exec 9>"$directory/lock" || exit
  flock 9 || true
  # Ninja misses a source that was replaced by an older file, and before 1.12 one that was saved while it was being compiled.
  began=$directory/build_began
  if [ -f "$began" ]; then touch_sources -cnewer "$began" ! -newer "$began" >/dev/null; fi
  for _ in 1 2 3; do
    touch "$began"
    status=0
    run_build "$directory/build.log" cmake --build --preset "$preset" -j "$jobs" "${targets[@]}" || status=$?
    changed=$(touch_sources -cnewer "$began")
    [ -n "$changed" ] || exit "$status"
    say "building again, as ${changed%%$'\n'*} changed meanwhile"
  done
  echo "the sources changed during three builds in a row; run this again" >&2
  exit 1
)

# touch_sources TEST...: the C++ files below the working directory that pass these tests of find. Prints their names.
touch_sources() {
  find . -path ./build -prune -o -name '*.[ch]pp' "$@" -printf '%P\n' -exec touch -c {} + 2>/dev/null || true
}

# python_with MODULE...: prints a Python that has them, or fails. Debian's packages are for Debian's own Python, which need
# not be the first one.
python_with() {
  local python modules
  modules=$(printf ', %s' "$@")
  for python in python3 /usr/bin/python3; do
    if "$python" -c "import ${modules#, }" 2>/dev/null; then
      echo "$python"
      return
    fi
  done
  return 1
}

# missing_packages PACKAGE...: prints those that are not installed, a line each. Debian.
missing_packages() {
  local package status
  for package in "$@"; do
    status=$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null || true)
    [ "$status" = installed ] || echo "$package"
  done
}

# install_packages LOG PACKAGE...: as root or through sudo, without recommended ones. The output goes to build/LOG.log.
install_packages() {
  local log=$repository/build/$1 as_root=()
  shift
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  local apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Use-Pty=0)
  run_logged "$log.update.log" "${apt[@]}" update
  run_logged "$log.log" "${apt[@]}" install --no-install-recommends "$@"
}
