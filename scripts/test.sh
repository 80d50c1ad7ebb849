#!/usr/bin/env bash
# Builds the release preset and runs its tests: the command to run before every commit.
#
#   scripts/test.sh [--preset NAME] [--all | CTEST OPTIONS]
#
#   scripts/test.sh                      the suite, about a quarter of an hour with the first build on two cores
#   scripts/test.sh --all                also the tests labelled `thorough`: on all numbers of ranks, not two alone, of all
#                                        refusals, of the examples, under Slurm
#   scripts/test.sh -R exact_sum         tests whose name matches
#   scripts/test.sh -L ps                by label
#   scripts/test.sh --preset asan        another preset of CMakePresets.json
#   scripts/test.sh --preset conda       with conda-forge's compiler and libraries, beside the build with the system's
#
# Whole jobs that lose ranks under an MPI that survives it are scripts/drills/smoke.sh; .ci/run has both.
#
# Prints a line a test, the whole output of those that fail, and ctest's summary. Exit code 0 only if all passed.
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"

preset=release
case "${1:-}" in
  -h | --help)
    print_usage "$0"
    exit 0
    ;;
  --preset)
    preset=${2:?--preset needs a name}
    shift 2
    ;;
esac

selection=("$@")
targets=(all thorough)
case "${1:-}" in
  "")
    selection=(-LE thorough)
    targets=(all)
    ;;
  --all)
    selection=("${@:2}")
    targets+=(benchmarks)
    ;;
esac

if [[ $preset == *conda ]] && ! conda_is_active; then use_conda_forge; fi
"$repository/scripts/install_dependencies.sh" --tests
source "$repository/scripts/lib/mpi_env.sh"
build_preset "$preset" "${targets[@]}"

# A test counts as many processors as it has ranks, and starting mpirun is mostly waiting: so twice the cores.
say "test $preset"
cd "$repository"
exec ctest --preset "$preset" -j $((cores * 2)) "${selection[@]}"
