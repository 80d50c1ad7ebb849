#!/usr/bin/env bash
#SBATCH --job-name=allreduce
#SBATCH --nodes=2
#SBATCH --ntasks-per-node=1
#SBATCH --time=00:30:00
#SBATCH --output=%x-%j.out
# All-reduce against MPI's own on these nodes: table, job-RANKS.json and plots.
#
#   sbatch [SBATCH OPTIONS] scripts/slurm/allreduce.sbatch [RINGBENCH ARGUMENTS]
#   sbatch --nodes=8 scripts/slurm/allreduce.sbatch --max 256M --compare-mpi
#
# Without arguments: 8 bytes to 16 MiB. The environment that batch.sh describes applies.
set -euo pipefail
# Slurm runs a copy of this file; scontrol knows where the original is.
here=$(dirname "$(scontrol show job "$SLURM_JOB_ID" | sed -n 's/^ *Command=\([^ ]*\).*/\1/p' | head -n 1)")
[ -f "$here/batch.sh" ] || here=$(dirname "$(command -v superstep)")/../share/superstep/scripts/slurm # your own copy
# shellcheck source=scripts/slurm/batch.sh
source "$here/batch.sh"

[ $# -gt 0 ] || set -- --min 8 --max 16M
run "${launch_once[@]}" -n "$tasks" "${prefix[@]}" "$programs/ringbench" "$@" --json "$results/job-$tasks.json"
draw allreduce.py --results "$results"
