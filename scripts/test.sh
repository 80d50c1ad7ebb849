#!/usr/bin/env bash
# Runs tests, after building what they need: the command to run before every commit.
#
#   scripts/test.sh [--preset NAME] [--all] [CTEST OPTIONS]
#
#   scripts/test.sh                      the tests of tests/quick.txt: every library and program, Python, and a killed rank
#   scripts/test.sh --all                all tests: on all numbers of ranks, of all refusals, of the examples, under Slurm
#   scripts/test.sh -R exact_sum         tests whose name matches; GoogleTest sources are named without _test.cpp
#   scripts/test.sh -L ps                by label
#   scripts/test.sh --rerun-failed       those that failed in the last run with a failure
#   scripts/test.sh -N -R .              list the names, and build nothing
#   scripts/test.sh --preset dev -R bfs  with little optimisation and each kernel compiled alone: for editing
#   scripts/test.sh --preset asan        another preset of CMakePresets.json
#   scripts/test.sh --preset conda       with conda-forge's compiler and libraries, beside the build with the system's
#
# After the quickstart, the first takes about 15 minutes on two slow cores (docs/reference/building.md). Whole jobs that lose
# ranks under an MPI that survives it are scripts/drills/smoke.sh. scripts/test_all.sh runs everything.
#
# Prints a line a test, the whole output of those that fail, ctest's summary and the slowest tests. Exit code 0 only if all passed.
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"

preset=release
all=no selects=no lists=no reruns=no
options=()
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help)
      print_usage "$0"
      exit 0
      ;;
    --preset)
      preset=${2:?--preset needs a name}
      shift
      ;;
    --preset=*) preset=${1#*=} ;;
    --all) all=yes ;;
    -N | --show-only) lists=yes ;;
    --rerun-failed) reruns=yes selects=yes ;;
    -R* | -L* | -E* | -I* | --*-regex* | --label-exclude* | --tests-*)
      selects=yes
      options+=("$1")
      ;;
    *) options+=("$1") ;;
  esac
  shift
done

if [[ $preset == *conda ]] && ! conda_is_active; then use_conda_forge; fi
"$repository/scripts/install_dependencies.sh" --tests
source "$repository/scripts/lib/mpi_env.sh"
cd "$repository"
directory=$(directory_of_preset "$preset")
configure_preset "$preset"

# CTest would rerun failures by their numbers, which depend on the selection.
if [ "$reruns" = yes ]; then
  failures=$directory/Testing/Temporary/LastTestsFailed.log
  [ -s "$failures" ] || { echo "test.sh: --rerun-failed: no test of $directory has failed" >&2; exit 2; }
  options+=(-R "^($(cut -d: -f2- "$failures" | sed 's/[.]/[.]/g' | paste -sd '|'))\$")
fi
case " ${options[*]} " in
  *" -R"* | *" --tests-regex"* | *"threaded"*) options+=(-C Single) ;;
esac
if [ "$lists" = yes ]; then exec ctest --preset "$preset" -N "${options[@]}"; fi
if [ "$all" = no ] && [ "$selects" = no ] && [ "$preset" != tsan ]; then
  options+=(-L quick)
  known=$(ctest --preset "$preset" -N -L quick | sed -n 's/^ *Test *#[0-9]*: //p')
  for name in $(sed '/^#/d' tests/quick.txt); do
    grep -qxF "$name" <<<"$known" || cannot_run "$name of tests/quick.txt, as this build has no such test"
  done
fi

# Each test names its targets in its environment (cmake/SuperstepMpiTest.cmake).
selected=$(ctest --preset "$preset" --show-only=json-v1 "${options[@]}")
mapfile -t targets < <(sed -n 's/.*"SUPERSTEP_TEST_TARGETS=\([^"]*\)".*/\1/p' <<<"$selected" | tr , '\n' | grep . | sort -u)
if [ "$all" = yes ]; then targets+=(all benchmarks); fi
if [ ${#targets[@]} -gt 0 ]; then build_preset "$preset" "${targets[@]}"; fi

# A test counts as many processors as it has ranks, and starting mpirun is mostly waiting: so twice the cores.
say "test $preset"
unset SUPERSTEP_STRICT_CHECKS # the tests of these scripts choose for themselves
export SUPERSTEP_TEST_TIMES=$repository/$directory/test_times.txt
: >"$SUPERSTEP_TEST_TIMES"
status=0
ctest --preset "$preset" -j $((cores * 2)) --no-label-summary "${options[@]}" || status=$?
if [ "$(wc -l <"$SUPERSTEP_TEST_TIMES")" -gt 10 ]; then
  say "the slowest tests (all: $directory/test_times.txt)"
  sort -rn "$SUPERSTEP_TEST_TIMES" | awk 'NR <= 10 { printf "%6d s, %4d s of processor time  %s\n", $1, $2, $3 }'
fi
exit "$status"
