#!/usr/bin/env bash
# Builds the native preset and prints the table of docs/drop_in.md: MPI_Allreduce with and without the drop-in, in turns.
#
#   benchmarks/run_drop_in.sh [--skip-build] [--ranks N...] [--rounds N] [--bin DIRECTORY] [--launcher WORDS]
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
source "$repository/scripts/lib/mpi_env.sh"
if [ "$skip_build" = no ]; then
  build_preset native ringbench superstep_allreduce
fi
exec python3 "$repository/benchmarks/drop_in_table.py" --bin "$repository/build/native/bin" \
  --launcher "mpirun ${mpi_flags[*]}" ${arguments[@]+"${arguments[@]}"}
