#!/usr/bin/env bash
# Everything that can be checked, which takes many hours.
#
#   scripts/test_all.sh [STAGE...]
#
#   checks          scripts/check.sh
#   release         all tests and short drills on the system's packages, with long stress tests
#   conda           those with the label on-conda, on conda-forge with full optimisation
#   mpich           all tests on the system's MPICH, with little optimisation
#   packages        builds the Debian package, the wheel and the conda package, and runs jobs with each
#   includes        compiles each file alone
#   nfs             checkpoints on a real NFS
#   rdma            a job that spills, over verbs
#   small-machine   a job that is too large for the memory of its machine
#   chaos           about ten thousand hostile schedules
#   chaos-kills     kills under such schedules
#   simulation      graphs, training and all-reduce on simulated clusters
#   asan            all tests under AddressSanitizer and UBSan
#   fuzz            ten minutes of each fuzzer under them
#   fuzz-coverage   which lines of the readers the fuzzer reaches
#   tsan            the tests with threads under ThreadSanitizer
#   native-against-portable   both builds give the same bytes
#   skipped         fails if the latest runs of `release` and `conda` have both skipped a test or one of its cases
#
# Without a name it goes through all stages, even if one fails. Exit code 0 only if all passed; one that cannot run fails.
set -uo pipefail
source "$(dirname "$0")/lib/common.sh"
source "$repository/scripts/lib/stages.sh"
case "${1:-}" in
  "")
    set -- checks release conda mpich packages includes nfs rdma small-machine chaos chaos-kills simulation asan fuzz fuzz-coverage tsan \
      native-against-portable skipped
    ;;
  -h | --help)
    print_usage "$0"
    exit 0
    ;;
esac
cd "$repository" || exit 1
export SUPERSTEP_STRICT_CHECKS=1

# suite_with_cases PRESET ARGUMENT...: scripts/test.sh. If it passes, it leaves the log of its cases in build/cases/PRESET.tsv.
suite_with_cases() {
  local log=$repository/build/cases/$1
  mkdir -p build/cases
  rm -f "$log.tsv" "$log.unfinished"
  SUPERSTEP_TEST_CASES=$log.unfinished scripts/test.sh --preset "$@"
  mv "$log.unfinished" "$log.tsv"
}

stage_checks() { scripts/install_dependencies.sh --tests && scripts/check.sh; }
stage_release() { SUPERSTEP_STRESS_ROUNDS=1000000 suite_with_cases release --all; }
stage_conda() { suite_with_cases conda -L '^on-conda$'; }

# Debian installs MPICH's commands with a suffix, beside those of Open MPI.
stage_mpich() {
  local commands=$repository/build/mpich/commands name
  [ -z "$(missing_packages mpich libmpich-dev)" ] || install_packages install_mpich mpich libmpich-dev
  mkdir -p "$commands"
  for name in mpicc mpicxx mpiexec mpirun; do ln -sf "/usr/bin/$name.mpich" "$commands/$name"; done
  PATH=$commands:$PATH scripts/test.sh --preset mpich --all
}

build_and_try_package() {
  local package
  package=$(scripts/package.sh "$1" | tail -n 1)
  packaging/try_package.sh "$package" tests/data/karate.txt
}

stage_packages() {
  scripts/install_dependencies.sh --tests
  build_and_try_package --deb
  create_environment packaging scripts/lib/packaging_tools.yml
  PATH=$PATH:$superstep_cache/packaging/bin build_and_try_package --conda
  use_conda_forge
  build_and_try_package --wheel
}

# Unity builds and precompiled headers hide a missing #include.
stage_includes() {
  local build=$repository/build/separate
  run_logged "$build/configure.log" cmake -S "$repository" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=Dev -DSUPERSTEP_UNITY=OFF
  run_build "$build/build.log" cmake --build "$build" -j "$jobs"
}

stage_nfs() { scripts/drills/nfs.sh; }
stage_rdma() { tests/drills/rdma.sh; }
stage_small_machine() { tests/drills/small_machine.sh; }
stage_chaos() { build_preset release && tests/chaos/chaos.py schedules --seeds 2300; }
stage_chaos_kills() { build_preset release && tests/chaos/chaos.py kills; }
stage_simulation() { tests/drills/simulation.sh; }
stage_asan() { scripts/test.sh --preset asan --all; }
stage_fuzz() { scripts/fuzz.sh --preset asan 600; }
stage_fuzz_coverage() { scripts/fuzz.sh --coverage 20; }
stage_tsan() { scripts/test.sh --preset tsan --all; }
stage_native_against_portable() { scripts/compare_builds.sh; }

stage_skipped() {
  local stage
  for stage in release conda; do
    [ -f "build/cases/$stage.tsv" ] || { echo "test_all.sh: the stage $stage must pass first" >&2; exit 1; }
  done
  python3 scripts/lib/skipped_cases.py tests/never_run.txt build/cases/{release,conda}.tsv
}

require_stages "$@"
run_stages "$@"
