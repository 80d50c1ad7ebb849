#!/usr/bin/env bash
#SBATCH --job-name=pregel
#SBATCH --nodes=2-65536 --use-min-nodes
#SBATCH --mincpus=2
#SBATCH --time=01:00:00
#SBATCH --output=%x-%j.out
#SBATCH --open-mode=append
#SBATCH --requeue
#SBATCH --signal=B:USR1@120
# A graph job that survives lost ranks and its own time limit:
#
#   sbatch [SBATCH OPTIONS] scripts/slurm/pregel.sbatch [PREGEL ARGUMENTS]
#   sbatch --nodes=8 --ntasks-per-node=4 --cpus-per-task=8 scripts/slurm/pregel.sbatch wcc --graph /data/web.txt
#
# Without arguments: pagerank on a generated graph. Into the results directory go result.txt, metrics.json, trace.csv,
# log.txt, events.jsonl and checkpoints/, unless the arguments name other places.
# Two minutes before the time limit Slurm sends SIGUSR1: the job saves at the next superstep,
# ends with 75, is requeued, and goes on from there. The environment that batch.sh describes applies.
set -euo pipefail
trap 'stop_signal=USR1' USR1
trap 'stop_signal=TERM' TERM
# Slurm runs a copy of this file; scontrol knows where the original is.
here=$(dirname "$(scontrol show job "$SLURM_JOB_ID" | sed -n 's/^ *Command=\([^ ]*\).*/\1/p' | head -n 1)")
[ -f "$here/batch.sh" ] || here=$(dirname "$(command -v superstep)")/../share/superstep/scripts/slurm # your own copy
# shellcheck source=scripts/slurm/batch.sh
source "$here/batch.sh"

[ $# -gt 0 ] || set -- pagerank --generate kron:scale=18
trace=(--light-trace "$results/trace.csv")
for word in "$@"; do
  if [[ $word == --trace || $word == --trace=* ]]; then trace=(); fi
done
status=0
run_supervised pregel "$@" --threads "$threads" --output "$results/result.txt" --metrics "$results/metrics.json" \
  "${trace[@]}" || status=$?
finish "$status"
