#!/usr/bin/env bash
# Checks the simulated build (docs/reference/simulation.md): results on many hosts, times against formulas, refusals.
#
#   tests/drills/simulation.sh [--quick]
#
#   --quick   ringbench alone, whose build takes a few minutes; else also the bits of graphs and of training
#
# Installs SimGrid if it can; exit code 77 if not.
set -euo pipefail
source "$(dirname "$0")/../../scripts/lib/common.sh"
case "${1:-}" in
  -h | --help) print_usage "$0"; exit 0 ;;
  --quick | "") ;;
  *) echo "simulation.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac

command -v smpirun >/dev/null || install_packages install_simgrid libsimgrid-dev || exit 77
build_preset simulated ringbench
simulate() { timeout 600 "$repository/scripts/simulate.sh" "$@"; }
once=(--iterations 1 --warmup 0)

fail() {
  echo "FAILED: $*"
  exit 1
}

say "all algorithms give right results, also between nodes and on each topology"
simulate --hosts 11 --ranks-per-host 3 ringbench --min 40 --max 1M --factor 64 "${once[@]}" --quiet || fail "nodes of 3 ranks"
for topology in fat-tree torus dragonfly; do
  simulate --hosts 20 --topology $topology ringbench --algorithms auto --min 64K --max 64K "${once[@]}" --quiet || fail $topology
done

say "the chunked ring takes 2(m-1)/m d/b: 15.7 ms for 1 MiB on 16 hosts with 1 Gbit/s"
simulate --rate 1gbit --free-computing ringbench --algorithms ring --min 1M --max 1M "${once[@]}" |
  awk '{ print } $3 == "ring" && $5 == "ms" && $4 > 15.7 && $4 < 16.5 { near = 1 } END { exit !near }' || fail "another time"

say "8 hosts that share one core take more than twice as long as with a core each"
seconds_with() { simulate --hosts 8 --rate 1000gbit "$@" ringbench --algorithms ring --min 8M --max 8M --segment 1M --channels 1 \
  --iterations 5 --warmup 0 | awk '$3 == "ring" { print $4 * ($5 == "us" ? 1e-6 : $5 == "ms" ? 1e-3 : 1) }'; }
awk -v shared="$(seconds_with --shared-cores 1)" -v own="$(seconds_with)" 'BEGIN { print shared, own; exit !(shared > 2 * own) }' ||
  fail "shared cores"

say "what cannot be done ends with exit code 2"
for words in "--hosts 0 ringbench" "--rate fast ringbench" "--topology mesh ringbench" "--shared-cores 0 ringbench" \
  "supervise" "ringbench --min x"; do
  status=0
  # shellcheck disable=SC2086 # words
  simulate $words || status=$?
  [ "$status" -eq 2 ] || fail "$words: exit code $status"
done

[ "${1:-}" != --quick ] || exit 0
source "$repository/scripts/lib/mpi_env.sh"
study() { "$repository/benchmarks/run.py" simulated --preset release "$@"; }
study graphs --hosts 7,32 --largest-scale 16 || fail "graphs"
study bits_of_training || fail "training"
