#!/usr/bin/env bash
# Trains the real problems under every strategy on four workers, with the defaults of pstrain: logistic regression on a9a
# and agaricus, softmax and the convolutional network on handwritten digits. Prints a row a run, fails where a test accuracy
# is below what it has to be, and ends with the table of benchmarks/results/training.md.
#
#   benchmarks/run_training.sh [--data DIR] [--problems "a9a agaricus softmax cnn"] [--strategies "sync ..."] [--results DIR]
#
# DIR has libsvm/a9a, a9a.t, agaricus.txt.train, agaricus.txt.test, and digits/ (default: ../shared/data); benchmarks/results/training.md
# says where they come from. The network takes most of a minute a strategy on two cores.
set -euo pipefail
source "$(dirname "$0")/../scripts/lib/common.sh"
source "$repository/scripts/lib/mpi_env.sh"

data=$repository/../shared/data
problems="a9a agaricus softmax cnn"
strategies="sync allreduce async ssp local easgd gossip"
results=
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) print_usage "$0"; exit 0 ;;
    --data) data=${2:?--data needs a directory}; shift 2 ;;
    --problems) problems=${2:?--problems needs words}; shift 2 ;;
    --strategies) strategies=${2:?--strategies needs words}; shift 2 ;;
    --results) results=${2:?--results needs a directory}; shift 2 ;;
    *) echo "run_training.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
  esac
done

# What a problem reads, below the directory. Looked for before anything is built.
files_of() {
  case "$1" in
    a9a) echo libsvm/a9a libsvm/a9a.t ;;
    agaricus) echo libsvm/agaricus.txt.train libsvm/agaricus.txt.test ;;
    softmax | cnn) echo digits ;;
    *) echo "run_training.sh: no problem '$1'" >&2; exit 2 ;;
  esac
}
for problem in $problems; do
  files=$(files_of "$problem")
  for file in $files; do
    [ -e "$data/$file" ] || {
      echo "run_training.sh: no $data/$file for $problem: --data names the directory (benchmarks/results/training.md, Accuracy)" >&2
      exit 2
    }
  done
done

if [ -z "${SUPERSTEP_BIN_DIR:-}" ]; then
  build_preset release pstrain >&2
  SUPERSTEP_BIN_DIR=$repository/build/release/bin
fi
if [ -z "$results" ]; then
  results=$(mktemp -d)
  trap 'rm -rf "$results"' EXIT
fi
mkdir -p "$results"
export SUPERSTEP_DIGITS=$data/digits

# How a problem is trained, and the least accuracy it has to reach: with some strategies less is asked.
options_of() {
  case "$1" in
    a9a) echo logistic --data "$data/libsvm/a9a" --test "$data/libsvm/a9a.t" ;;
    agaricus) echo logistic --data "$data/libsvm/agaricus.txt.train" --test "$data/libsvm/agaricus.txt.test" ;;
    softmax) echo softmax --data digits ;;
    cnn) echo cnn --data digits ;;
  esac
}
least_of() {
  case "$1-$2" in
    a9a-*) echo 0.845 ;;
    agaricus-*) echo 0.99 ;;
    softmax-easgd) echo 0.89 ;; # the centre lags behind the copies
    softmax-*) echo 0.90 ;;
    cnn-sync | cnn-allreduce) echo 0.975 ;;
    cnn-local) echo 0.94 ;; # RMSProp makes a tenth of the steps
    cnn-*) echo 0.97 ;;
  esac
}

failed=0
printf '| %-9s | %-9s | %-8s | %-8s | %-8s | %-9s |\n' problem strategy accuracy 'at least' seconds samples/s
printf '|-----------|-----------|----------|----------|----------|-----------|\n'
for problem in $problems; do
  read -r -a options <<<"$(options_of "$problem")"
  for strategy in $strategies; do
    ranks=5 # four workers and a server
    case "$strategy" in allreduce | gossip) ranks=4 ;; esac
    metrics=$results/$problem-$strategy.json
    run_ranks "$ranks" "$SUPERSTEP_BIN_DIR/pstrain" "${options[@]}" --strategy "$strategy" --metrics "$metrics" --quiet
    least=$(least_of "$problem" "$strategy")
    python3 - "$metrics" "$problem" "$strategy" "$least" <<'PYTHON' || failed=1
import json
import sys

path, problem, strategy, least = sys.argv[1:]
with open(path, encoding="utf-8") as file:
    m = json.load(file)
good = m["test_accuracy"] >= float(least)
print(f"| {problem:9} | {strategy:9} | {m['test_accuracy']:<8.4f} | {least:8} | {m['train_seconds']:<8.2f} | "
      f"{m['samples_per_second']:<9.0f} |{'' if good else '  FAILED'}", flush=True)
sys.exit(0 if good else 1)
PYTHON
  done
done
echo
# shellcheck disable=SC2086 # words
python3 "$repository/benchmarks/training_table.py" "$results" --problems $problems --strategies $strategies
exit "$failed"
