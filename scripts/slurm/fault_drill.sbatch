#!/usr/bin/env bash
#SBATCH --job-name=fault_drill
#SBATCH --nodes=2
#SBATCH --ntasks-per-node=2
#SBATCH --time=00:30:00
#SBATCH --output=%x-%j.out
#SBATCH --no-kill
# A drill: the last rank, which is on the last node, is killed in the middle of a job; the job recovers inside the
# allocation and must give the same bytes as without a fault.
#
#   sbatch [SBATCH OPTIONS] scripts/slurm/fault_drill.sbatch [ALGORITHM AND GRAPH]
#
# Without arguments: pagerank on a generated graph, 30 rounds. With SUPERSTEP_ULFM=1 the survivors go on; else supervise
# starts the job again on one rank fewer. When a whole node is lost, Slurm would end the job: --no-kill keeps the rest of
# the allocation, supervise's restart then uses it. Without --no-kill, but with --requeue, the job would wait for new nodes
# and go on from its checkpoint (pregel.sbatch). The environment that batch.sh describes applies.
set -euo pipefail
# Slurm runs a copy of this file; scontrol knows where the original is.
here=$(dirname "$(scontrol show job "$SLURM_JOB_ID" | sed -n 's/^ *Command=\([^ ]*\).*/\1/p' | head -n 1)")
# shellcheck source=scripts/slurm/batch.sh
source "$here/batch.sh"

[ $# -gt 0 ] || set -- pagerank --generate kron:scale=14 --iterations 30
[ "$tasks" -ge 2 ] || fail "needs two ranks at least, one to lose"
job=(-n "$tasks" "${prefix[@]}" "$programs/pregel" "$@" --threads "$threads" --checkpoint-every 5)

say "undisturbed"
run "${launch_once[@]}" "${job[@]}" --output "$results/undisturbed.txt" --metrics "$results/undisturbed.json" \
  --checkpoint-dir "$results/checkpoints-undisturbed"
say "rank $((tasks - 1)) is killed in superstep 12"
run "$programs/supervise" --max-restarts 3 -- "${launcher[@]}" "${job[@]}" --output "$results/disturbed.txt" \
  --metrics "$results/disturbed.json" --checkpoint-dir "$results/checkpoints" \
  --inject "rank=$((tasks - 1)),superstep=12"

# The fault must have happened, or the drill has shown nothing.
/usr/bin/env python3 - "$results/disturbed.json" <<'PYTHON'
import json, sys
metrics = json.load(open(sys.argv[1]))
back = [r["restored_from"] for r in metrics["recoveries"]] or [metrics["resumed_from"]]
if back == [None]:
    sys.exit("the drill failed: nothing was recovered")
print(f"== recovered on {metrics['ranks']} ranks from superstep {back[-1]}")
PYTHON
"$programs/superstep-report" "$results/undisturbed.json" "$results/disturbed.json" --output "$results/report.html" ||
  say "no report was written"
cmp "$results/undisturbed.txt" "$results/disturbed.txt" || fail "the drill failed: the results differ" 1
say "same bytes"
