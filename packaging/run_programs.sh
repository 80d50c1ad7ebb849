#!/usr/bin/env bash
# Does an installed Superstep work? Runs every program, the drop-in and the Python package once, on two ranks.
#
#   packaging/run_programs.sh PREFIX
#
# Programs and the package are taken from PATH and PYTHONPATH, and must be those below PREFIX. SUPERSTEP_MPI_FLAGS go to
# mpirun; SUPERSTEP_PYTHON is the interpreter (python3). Needs nothing else of the repository.
set -euo pipefail
prefix=$(cd "${1:?usage: run_programs.sh PREFIX}" && pwd -P)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
read -ra mpirun <<<"mpirun ${SUPERSTEP_MPI_FLAGS:-} -n 2"

# expect NAME PATTERN COMMAND...: it ends well, in time, and prints a line that matches.
expect() {
  local name=$1 pattern=$2
  shift 2
  if timeout 100 "$@" >output 2>&1 </dev/null && grep -qE "$pattern" output; then
    echo "$name: runs"
  else
    cat output
    echo "$name: FAILED: $*"
    exit 1
  fi
}

for program in pregel pstrain graphlearn ringbench graphgen supervise superstep; do
  [ "$(realpath "$(command -v "$program")")" = "$prefix/bin/$program" ] || { echo "$program is not that of $prefix"; exit 1; }
done

expect graphgen '^8 9$' sh -c "${mpirun[*]} graphgen chain:n=10 --output chain.txt && cat chain.txt"
expect "pregel and supervise" '^9 9$' sh -c "supervise -- ${mpirun[*]} pregel bfs --graph chain.txt --source 0 \
  --checkpoint-dir checkpoints --checkpoint-every 5 --output distances.txt && cat distances.txt"
expect "superstep check" '^ok +relaunch' superstep check --dir . -- "${mpirun[@]}"
expect "superstep drill" '^passed' superstep drill -- "${mpirun[@]}" pregel pagerank --graph chain.txt
expect "superstep scale" 'the same result' superstep scale strong --ranks 1,2 --runs 1 -- "${mpirun[@]}" pregel wcc --graph chain.txt
expect pstrain '"train_loss"' sh -c "${mpirun[*]} pstrain ridge --data synthetic:ridge,rows=200,features=4 --strategy allreduce \
  --epochs 1 --metrics training.json && cat training.json"
expect "ringbench and the drop-in" 'MPI_Allreduce .*: [1-9][0-9]* of' "${mpirun[@]}" \
  env "LD_PRELOAD=$(find "$prefix"/lib* -maxdepth 2 -name libsuperstep_allreduce.so | head -n 1)" SUPERSTEP_ALLREDUCE=always \
  SUPERSTEP_ALLREDUCE_REPORT=1 ringbench --algorithms auto,mpi --min 1K --max 1K --iterations 2 --check

if find "$prefix"/lib* -path '*-packages/superstep/__init__.py' | grep -q .; then
  expect "the Python package" "^$prefix/.* 2$" "${mpirun[@]}" "${SUPERSTEP_PYTHON:-python3}" -c '
import os, numpy, superstep
ones = numpy.ones(1, numpy.int64)
superstep.all_reduce(ones)
superstep.Graph.read("chain.txt").pagerank().top(1)
os.write(1, f"{os.path.realpath(superstep.__file__)} {ones[0]}\n".encode())'
else
  echo "the Python package: not installed"
fi
