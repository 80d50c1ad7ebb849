#!/usr/bin/env bash
# The long check: test.sh, the fault drills, then the suites under the sanitizers, an hour of fuzzing, then portable against native results byte for byte.
#
#   scripts/test_all.sh
#
# Goes through all stages even if one fails; exit code 0 only if all passed.
set -uo pipefail
source "$(dirname "$0")/lib/common.sh"
case "${1:-}" in
  "") ;;
  -h | --help)
    print_usage "$0"
    exit 0
    ;;
  *)
    echo "test_all.sh: unknown option $1 (see --help)" >&2
    exit 2
    ;;
esac

failed=()
stage() {
  local name=$1
  shift
  say "stage $name"
  "$@" || failed+=("$name")
}

# Unity builds and precompiled headers hide a missing #include.
compile_each_file_alone() {
  local build=$repository/build/separate
  run_logged "$build/configure.log" cmake -S "$repository" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=Dev -DSUPERSTEP_UNITY=OFF &&
    run_build "$build/build.log" cmake --build "$build" -j "$jobs"
}

stage format "$repository/scripts/check_format.sh"
stage release env SUPERSTEP_STRESS_ROUNDS=1000000 "$repository/scripts/test.sh" --all
stage includes compile_each_file_alone
stage drills "$repository/scripts/drills/smoke.sh"
stage nfs "$repository/scripts/drills/nfs.sh"
stage chaos "$repository/scripts/drills/chaos.py" schedules --seeds 2300
stage chaos-kills "$repository/scripts/drills/chaos.py" kills
stage simulation "$repository/scripts/drills/simulation.sh"
stage asan "$repository/scripts/test.sh" --preset asan --all
stage fuzz "$repository/scripts/fuzz.sh" --preset asan 400
stage fuzz-coverage "$repository/scripts/fuzz.sh" --coverage 20
stage tsan "$repository/scripts/test.sh" --preset tsan --all
stage native-against-portable "$repository/scripts/compare_builds.sh"

if [ ${#failed[@]} -gt 0 ]; then
  say "FAILED: ${failed[*]}"
  exit 1
fi
say "all stages passed"
