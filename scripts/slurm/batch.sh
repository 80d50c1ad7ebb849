# shellcheck shell=bash
# What the batch scripts here share. Sourced inside a Slurm job, with `set -euo pipefail`. Sets
#   repository   the checkout, or share/superstep of an installation
#   results      this job's directory, made: ${SUPERSTEP_RESULTS:-SUBMIT_DIR/results}/JOBNAME-JOBID
#   programs     the directory of pregel, pstrain, ringbench, supervise
#   tasks        the number of the job's tasks
#   threads      of each rank: SLURM_CPUS_PER_TASK, else 1
#   launcher     an array: what stands before a program to start one rank a task; add_ranks N for fewer
#   launch_once  the same for a job without restarts; unlike a bare launcher, it fails if a node or all ranks are lost
# and sends all output to results/log.txt as well as to Slurm's own file.
#
# Environment, for all scripts:
#   SUPERSTEP_RESULTS    where the results directories go (must be seen by all nodes)
#   SUPERSTEP_BIN_DIR    the programs (default: those of the installation, or build/release/bin of the checkout)
#   SUPERSTEP_MODULES    modules to load first: "gcc openmpi hdf5"
#   SUPERSTEP_SETUP      a shell file to source first, for anything else (spack, conda, a container's wrapper)
#   SUPERSTEP_LAUNCH   mpirun (default) or srun; srun needs Slurm and MPI built with a common PMI (srun --mpi=list)
#   SUPERSTEP_SRUN_MPI   the PMI of srun (pmix)
#   SUPERSTEP_BIND       core, hwthread, none, or auto (default: the first of these of which the job has enough)
#   SUPERSTEP_ULFM       1: the survivors of a dead rank go on (mpirun of Open MPI 5), at the price of UCX and of
#                        one-sided calls; default 0
#   SUPERSTEP_GRACE      seconds that a job has for its checkpoint after SIGTERM (120; Slurm's KillWait may be less)
#   SUPERSTEP_REQUEUE    no: a job that has stopped on request is not requeued
#   SUPERSTEP_MAX_REQUEUES  requeues without a new checkpoint after which the job fails (3; 0: no limit)
#   SUPERSTEP_SHOW_TRANSPORT  0: programs do not print their transport and window kind
#   SUPERSTEP_LAUNCH_FLAGS  further flags of the launcher
#   SUPERSTEP_PREFIX     words before each program: "apptainer exec superstep.sif"

: "${SLURM_JOB_ID:?to be submitted with sbatch}"
# shellcheck source=scripts/lib/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib/common.sh"
results=$(mkdir -p "${SUPERSTEP_RESULTS:-$SLURM_SUBMIT_DIR/results}" && cd "${SUPERSTEP_RESULTS:-$SLURM_SUBMIT_DIR/results}" && pwd)/$SLURM_JOB_NAME-$SLURM_JOB_ID
mkdir -p "$results"
# Slurm may signal every process of the job: without tee, the others would die of SIGPIPE before the checkpoint.
exec > >(trap '' TERM USR1 && exec tee -a "$results/log.txt") 2>&1

fail() {
  printf '%s: %s\n' "$SLURM_JOB_NAME" "$1"
  exit "${2:-2}"
}

# SLURM_NTASKS needs an --ntasks option. The other variable reads "4(x2),3".
tasks=${SLURM_NTASKS:-$(($(tr -d '()' <<<"${SLURM_TASKS_PER_NODE:-1}" | tr x, '*+')))}
export SLURM_NTASKS=$tasks
# After `sbatch --export=LIST`, steps would not get what is set from here on.
export SLURM_EXPORT_ENV=ALL
set +u # modules and setup files read variables that are not set
if [ -n "${SUPERSTEP_MODULES:-}" ]; then
  command -v module >/dev/null 2>&1 || fail "SUPERSTEP_MODULES is set and this system has no 'module'"
  # shellcheck disable=SC2086 # a list of words
  module load $SUPERSTEP_MODULES
fi
# shellcheck disable=SC1090 # the user's own
if [ -n "${SUPERSTEP_SETUP:-}" ]; then source "$SUPERSTEP_SETUP"; fi
set -u

programs=$repository/build/release/bin
if [ -f "$repository/programs_directory.txt" ]; then programs=$(cd "$repository/$(<"$repository/programs_directory.txt")" && pwd); fi
programs=${SUPERSTEP_BIN_DIR:-$programs}
[ -x "$programs/pregel" ] || [ -n "${SUPERSTEP_PREFIX:-}" ] ||
  fail "no programs in $programs: build them (docs/start/installing.md) or set SUPERSTEP_BIN_DIR"
export SUPERSTEP_BIN_DIR=$programs
threads=${SLURM_CPUS_PER_TASK:-1}
read -ra prefix <<<"${SUPERSTEP_PREFIX:-}"
# shellcheck source=scripts/lib/mpi_env.sh
source "$repository/scripts/lib/mpi_env.sh"

export SUPERSTEP_SHOW_TRANSPORT=${SUPERSTEP_SHOW_TRANSPORT:-1}

# config_sets KEY VALUE ARGUMENT...: whether the file of --config among the arguments sets KEY to a value that starts
# with VALUE. The program reports a file that cannot be read.
config_sets() {
  local word previous='' file=''
  for word in "${@:3}"; do
    if [[ $previous == --config || $word == --config=* ]]; then file=${word#--config=}; fi
    previous=$word
  done
  [ -f "$file" ] && LC_ALL=C grep -Eqs "(^|"$'\r|^\xef\xbb\xbf'")[[:blank:]]*$1[[:blank:]]*=[[:blank:]]*[\"']?$2" -- "$file"
}

ulfm=${SUPERSTEP_ULFM:-0}
# These options of the programs need it, and so ask for it.
if [[ " $* " =~ \ --spares[\ =][1-9] ]] || { [[ ! " $* " =~ \ --spares[\ =] ]] && config_sets spares '[1-9]' "$@"; } ||
  [[ " $* " =~ \ --on-failure[\ =]shrink\  ]] ||
  { [[ ! " $* " =~ \ --on-failure[\ =] ]] && config_sets on-failure shrink "$@"; }; then
  ulfm=${SUPERSTEP_ULFM:-1}
fi
[[ ${SUPERSTEP_MAX_REQUEUES:-0} =~ ^[0-9]{1,6}$ ]] || fail "SUPERSTEP_MAX_REQUEUES=$SUPERSTEP_MAX_REQUEUES: a number"
[[ $ulfm == [01] ]] || fail "SUPERSTEP_ULFM=$ulfm: 0 or 1"
if [ "$ulfm" = 1 ] && ! { [ "${SUPERSTEP_LAUNCH:-mpirun}" = mpirun ] && [ "$mpi_flavour" = openmpi5 ] &&
  mpirun --with-ft ulfm --version >/dev/null 2>&1; }; then
  fail "SUPERSTEP_ULFM=1, --spares and --on-failure shrink need the mpirun of an Open MPI 5 that has ULFM"
fi

# count_allowed core|hwthread: of how many this script may use a part. nproc counts hardware threads, and obeys
# OMP_NUM_THREADS.
count_allowed() {
  local ranges range cpu
  IFS=, read -ra ranges < <(awk '/^Cpus_allowed_list/ {print $2}' /proc/self/status)
  for range in "${ranges[@]}"; do
    for ((cpu = ${range%-*}; cpu <= ${range#*-}; ++cpu)); do
      [ "$1" = core ] && cat "/sys/devices/system/cpu/cpu$cpu/topology/thread_siblings_list" 2>/dev/null || echo "$cpu"
    done
  done | sort -u | wc -l
}

# set_open_mpi_launcher core|hwthread|none
set_open_mpi_launcher() {
  case $1 in
    core) launcher=(mpirun --map-by "slot:PE=$threads" --bind-to core) ;;
    hwthread) launcher=(mpirun --use-hwthread-cpus --map-by "slot:PE=$threads" --bind-to hwthread) ;;
    *) launcher=(mpirun --bind-to none --oversubscribe --mca mpi_yield_when_idle 1) ;;
  esac
}

# can_bind_to core|hwthread: is there one for each thread of the job? Open MPI refuses a job if a single node has too
# few, so it is asked as well.
can_bind_to() {
  local launcher more nodes=$SLURM_JOB_NUM_NODES
  local ranks_here=$(((tasks + nodes - 1) / nodes))
  [ "$(count_allowed "$1")" -ge $((ranks_here * threads)) ] || return 1
  [[ ${SUPERSTEP_LAUNCH:-mpirun}-$mpi_flavour == mpirun-openmpi* ]] || return 0
  read -ra more <<<"${SUPERSTEP_LAUNCH_FLAGS:-}"
  set_open_mpi_launcher "$1"
  "${launcher[@]}" "${more[@]}" -n "$tasks" true </dev/null >/dev/null 2>&1
}

set_launcher() {
  local bind=${SUPERSTEP_BIND:-auto} more
  case $bind in
    core | hwthread | none) ;;
    auto)
      for bind in core hwthread none; do
        # Several virtual nodes on one machine share its cores.
        if [ "$bind" != none ] && [ -z "${SUPERSTEP_VIRTUAL_NODES:-}" ] && can_bind_to "$bind"; then break; fi
      done
      ;;
    *)
      say "warning: SUPERSTEP_BIND=$bind is not core, hwthread, none or auto; ranks are not bound"
      bind=none
      ;;
  esac
  read -ra more <<<"${SUPERSTEP_LAUNCH_FLAGS:-}"
  case "${SUPERSTEP_LAUNCH:-mpirun}" in
    mpirun)
      case $mpi_flavour in
        openmpi*)
          set_open_mpi_launcher "$bind"
          if [ "$ulfm" = 1 ]; then launcher+=(--with-ft ulfm); fi
          ;;
        mpich)
          launcher=(mpirun)
          if [ "$bind" != none ]; then launcher+=(-bind-to "$bind:$threads"); fi
          ;;
        none) fail "no mpirun here: load a module (SUPERSTEP_MODULES) or set SUPERSTEP_LAUNCH=srun" ;;
        *) launcher=(mpirun) ;;
      esac
      ;;
    srun)
      # Of a step that loses a task Slurm kills the others: supervise starts it again. Slurm 22 and later do not hand
      # --cpus-per-task on to steps.
      launcher=(srun "--mpi=${SUPERSTEP_SRUN_MPI:-pmix}" --kill-on-bad-exit=1 --cpus-per-task="$threads")
      if [ "$bind" != none ]; then launcher+=("--cpu-bind=${bind#hw}s"); fi
      ;;
    *) fail "SUPERSTEP_LAUNCH=$SUPERSTEP_LAUNCH: mpirun or srun" ;;
  esac
  launcher+=("${more[@]}")
}
set_launcher
# shellcheck disable=SC2034 # for the scripts whose jobs are not resumed
if [ -x "$programs/supervise" ]; then
  launch_once=("$programs/supervise" --from-scratch --max-restarts 0 -- "${launcher[@]}")
else
  launch_once=("${launcher[@]}")
fi

describe_job() {
  say "$SLURM_JOB_NAME, job $SLURM_JOB_ID${SLURM_RESTART_COUNT:+, started again $SLURM_RESTART_COUNT times}:" \
    "$tasks ranks x $threads threads on $SLURM_JOB_NUM_NODES nodes ($SLURM_JOB_NODELIST)"
  say "launcher: ${launcher[*]}"
  say "results: $results"
}
describe_job

# run COMMAND...: in the foreground, while Slurm's signals to this script (--signal=B:USR1@SECONDS, scancel) go on to the
# command. Its exit code.
run() {
  local status=0 interrupted=yes traps
  traps=$(trap -p USR1 TERM)
  "$@" &
  local job=$!
  trap 'interrupted=yes; kill -USR1 $job 2>/dev/null || true' USR1
  trap 'interrupted=yes; kill -TERM $job 2>/dev/null || true' TERM
  if [ -n "${stop_signal:-}" ]; then kill "-$stop_signal" "$job"; fi
  while [ "$interrupted" = yes ]; do # wait returns early for a signal that is trapped
    interrupted=no
    status=0
    wait "$job" || status=$?
  done
  eval "${traps:-trap - USR1 TERM}"
  return "$status"
}

# option_value NAME ARGUMENT...: prints the value of --NAME among the arguments; fails if there is none.
option_value() {
  local word previous=''
  for word in "${@:2}"; do
    if [[ $previous == "--$1" || $word == "--$1="* ]]; then
      echo "${word#"--$1="}"
      return
    fi
    previous=$word
  done
  return 1
}

# run_supervised PROGRAM ARGUMENT...: on all tasks, with checkpoints in the results directory. Of an option that the
# scripts set, the first counts, so the user's own stands. The script's first lines note in stop_signal a request that
# comes before this; then nothing is started, and the exit code is 75.
run_supervised() {
  reports_progress=yes
  [ -z "${stop_signal:-}" ] || return 75
  local program=$1 status=0 arguments=() key
  local -A times=([checkpoint-dir]=0 [output]=0 [metrics]=0 [trace]=0 [light-trace]=0 [threads]=0)
  set -- "${@:2}" --checkpoint-dir "$results/checkpoints"
  while [ $# -gt 0 ]; do
    key=${1%%=*}
    key=${key#--}
    if [[ $1 == --?* && -n ${times[$key]:-} ]]; then
      times[$key]=$((${times[$key]} + 1))
      if [ "${times[$key]}" -eq 2 ] && [[ $1 != *=* ]]; then
        shift 2
        continue
      fi
    fi
    # --resume without a checkpoint is a start, so it is always given.
    if [ "$1" != --resume ]; then arguments+=("$1"); fi
    shift
  done
  for key in "${!times[@]}"; do
    if [ "${times[$key]}" -eq 1 ] && config_sets "$key" '' "${arguments[@]}"; then
      say "warning: this script sets --$key, which overrides the file of --config; give yours on the command line"
    fi
  done
  run "$programs/supervise" --grace "${SUPERSTEP_GRACE:-120}" --events "$results/events.jsonl" -- \
    "${launcher[@]}" -n "$tasks" "${prefix[@]}" "$programs/$program" "${arguments[@]}" --resume || status=$?
  if [ "$status" -eq $((128 + $(kill -l USR1))) ]; then return 75; fi # before supervise handled it
  return "$status"
}

# finish STATUS: ends the script. 75 means: stopped on request; the job goes back into the queue and continues from its
# last checkpoint, with the same number and the same results directory. Only run_supervised knows of checkpoints, so
# other jobs have no limit unless the user sets one.
finish() {
  if [ "$1" -ne 75 ] || [ "${SUPERSTEP_REQUEUE:-yes}" != yes ]; then exit "$1"; fi
  local limit=0
  if [ -n "${reports_progress:-}" ]; then limit=3; fi
  trap '' USR1 # the job has stopped already
  stop_signal=
  run "$programs/supervise" --requeue --max-requeues "${SUPERSTEP_MAX_REQUEUES:-$limit}" --events "$results/events.jsonl"
  exit
}

# draw SCRIPT ARGUMENTS...: a plot, where matplotlib is there: missing plots do not fail a job.
draw() {
  local python
  if python=$(python_with matplotlib); then
    "$python" "$repository/scripts/plots/$1" "${@:2}"
    return
  fi
  say "no plot: matplotlib is missing (Debian: python3-matplotlib); later: scripts/plots/$1 ${*:2}"
}
