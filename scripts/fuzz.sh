#!/usr/bin/env bash
# Fuzzes every reader of graph files, what goes on from a checkpoint, models and tuning tables; most on three ranks.
#
#   scripts/fuzz.sh [--preset asan] [SECONDS]
#   scripts/fuzz.sh --coverage [SECONDS]
#
# SECONDS (20) are for each fuzzer: edge lists, gzip, vertex files, uneven rows, Matrix Market, METIS, DIMACS, adjacency lists, CSV,
# tables in parts with conditions and times, batches of changes,
# HDF5, rows of start values, stored graphs, graphs written and read again, models, sparse models, graph networks, tuning tables; a third of it for the
# checkpoints of each of three strategies of training, a twentieth for the state of each algorithm. A failure names the
# round; the same round makes the same file each time. --coverage builds with counters instead of sanitizers and prints
# which lines and branches of the readers the fuzzers reached (gcovr); the whole table is left in build/coverage/fuzz.txt.
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"
source "$repository/scripts/lib/mpi_env.sh"
preset=asan
seconds=20
while [ $# -gt 0 ]; do
  case "$1" in
    --preset)
      preset=${2:?"--preset needs a name"}
      shift 2
      ;;
    --coverage)
      preset=coverage
      shift
      ;;
    -h | --help)
      print_usage "$0"
      exit 0
      ;;
    *[!0-9]* | "")
      echo "fuzz.sh: unknown option $1 (see --help)" >&2
      exit 2
      ;;
    *)
      seconds=$1
      shift
      ;;
  esac
done
directory=$repository/build/$preset
build_preset "$preset" pregel_formats_tests pregel_checkpoint_tests ps_training_tests
if [ "$preset" = coverage ]; then
  mapfile -t missing < <(missing_packages gcovr)
  [ ${#missing[@]} -eq 0 ] || install_packages gcovr "${missing[@]}"
  find "$directory" -name '*.gcda' -delete
fi
export ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=0 # each refusal throws, which makes that check very slow
if [ "$mpi_flavour" = mpich ]; then # as in cmake/SuperstepMpiTest.cmake
  build_preset "$preset" yield_when_idle
  export ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 UCX_MEM_EVENTS=no UCX_MEM_MMAP_HOOK_MODE=none
  export LD_PRELOAD=$directory/tests/support/libyield_when_idle.so
fi
export ASAN_OPTIONS=$ASAN_OPTIONS:intercept_tls_get_addr=0:suppressions=$repository/scripts/sanitizers/asan.supp
export LSAN_OPTIONS=suppressions=$repository/scripts/sanitizers/lsan.supp:print_suppressions=0
# What of the time each gets, its ranks, its program, its source, and which tests of that.
for fuzzer in "1 3 pregel_formats_tests reader_fuzz *" "1 3 pregel_formats_tests hdf5_graph *random*" \
  "1 3 pregel_formats_tests value_rows *random*" "1 3 pregel_checkpoint_tests stored_graph *Forged*" \
  "1 3 pregel_formats_tests hostile_graphs HostileGraphs*" "20 3 pregel_checkpoint_tests resume_algorithms *Forged*" \
  "1 3 pregel_formats_tests table_layer *random*" "3 3 ps_training_tests damaged_files *random_checkpoints" \
  "1 3 ps_training_tests damaged_files *random_tuning_tables" "1 1 ps_training_tests damaged_files *random_models"; do
  read -r fraction ranks program source filter <<<"$fuzzer"
  export SUPERSTEP_TESTS_OF=${source}_test.cpp
  export SUPERSTEP_FUZZ_SECONDS=$(((seconds + fraction - 1) / fraction))
  run_ranks "$ranks" "$directory/tests/bin/$program" --gtest_filter="$filter"
done
unset SUPERSTEP_TESTS_OF # the next test is no GoogleTest program
build_preset "$preset" graphlearn pstrain
SUPERSTEP_FUZZ_SECONDS=$seconds ctest --test-dir "$directory" --output-on-failure -R '^damaged_models$'
if [ "$preset" = coverage ]; then
  gcovr --root "$repository" --filter libpregel/src/io/text/ --filter libpregel/src/io/formats/ \
    --filter libpregel/src/io/values/ --filter libcore/src/reading/ --filter libtables/ \
    --exclude '.*writer.*' --exclude '.*(generator|kronecker|result|top_vertices|summary).*' \
    --exclude-throw-branches "$directory" | tee "$directory/fuzz.txt"
fi
