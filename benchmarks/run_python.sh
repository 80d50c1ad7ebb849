#!/usr/bin/env bash
# Builds the native preset and prints the tables of benchmarks/results/python.md.
#
#   benchmarks/run_python.sh program            the package beside the program pregel; fails where a budget is missed
#   benchmarks/run_python.sh networkx           each function of the backend beside NetworkX (python3-networkx)
#   benchmarks/run_python.sh libraries          the methods beside igraph and SciPy (python3-igraph, python3-scipy)
#   benchmarks/run_python.sh --skip-build ...   measures what is built already
#
# Further options (--scale, --rounds, --only) are those of python_table.py --help.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"

take_table_arguments "$@"
source "$repository/scripts/lib/mpi_env.sh"
if [ "$skip_build" = no ]; then
  build_preset native pregel graphgen superstep_python
fi
build=$repository/build/native
interpreter=$(sed -n 's/^Python_EXECUTABLE:[A-Z]*=//p' "$build/CMakeCache.txt")
PYTHONPATH=$build/python${PYTHONPATH:+:$PYTHONPATH} exec "$interpreter" "$repository/benchmarks/python_table.py" \
  --bin "$build/bin" --launcher "mpirun ${mpi_flags[*]}" ${arguments[@]+"${arguments[@]}"}
