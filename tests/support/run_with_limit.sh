#!/usr/bin/env bash
# Runs a command under a time limit and says by name what was killed:
#   run_with_limit.sh NAME SECONDS COMMAND...
# The command gets SIGTERM at the limit (mpirun then ends its ranks) and SIGKILL five seconds later.
#
# The limit is there to end a hang, not to judge speed, so it counts the time that the machine can give: a second in which
# six processes want two cores counts as a third of one.
set -u
name=$1
seconds=$2
shift 2
cores=$(nproc)
start=$SECONDS
times_file=${SUPERSTEP_TEST_TIMES:-} # gets a line: seconds, processor seconds, name
unset SUPERSTEP_TEST_TIMES
# A program of GoogleTests removes this file after its last test: MPI_Abort() can end it earlier with code 0.
unfinished=${SUPERSTEP_TESTS_OF:+$(mktemp)}
export SUPERSTEP_TEST_UNFINISHED=$unfinished

# Ends when the time is used up. Runs in the background.
use_up_time() {
  local limit=$((seconds * 1000)) used=0 runnable rest
  while [ "$used" -lt "$limit" ]; do
    sleep 1
    read -r _ _ _ runnable rest </proc/loadavg
    runnable=${runnable%/*}
    [ "$runnable" -gt "$cores" ] || runnable=$cores
    used=$((used + 1000 * cores / runnable))
  done
}

"$@" &
command=$!
trap 'kill -TERM "$command" 2>/dev/null' TERM INT
(
  trap 'kill "$!" 2>/dev/null; exit' TERM
  # Without the test's output: CTest waits until the last process has closed it, and a killed watchdog leaves its sleep.
  use_up_time >/dev/null 2>&1 &
  wait "$!"
  echo "TIME LIMIT: $name did not end within $seconds s and was killed" >&2
  kill -TERM "$command" 2>/dev/null
  sleep 5 >/dev/null 2>&1 &
  wait "$!"
  kill -KILL "$command" 2>/dev/null
) &
guard=$!

wait "$command"
status=$?
# A signal to this script ends the wait, not the command.
while kill -0 "$command" 2>/dev/null; do
  wait "$command"
  status=$?
done
kill -TERM "$guard" 2>/dev/null
wait "$guard" 2>/dev/null
if [ -e "$unfinished" ]; then
  rm -f "$unfinished"
  echo "$name ended before its last test" >&2
  [ "$status" -ne 0 ] || status=1
fi
if [ -n "${SUPERSTEP_TEST_CASES:-}" ]; then # scripts/lib/skipped_cases.py
  if [ "$status" -eq 77 ]; then outcome=skipped; else outcome=ran; fi
  printf '%s\t%s\n' "$outcome" "$name" >>"$SUPERSTEP_TEST_CASES"
fi
if [ -n "$times_file" ]; then
  read -r -a fields </proc/$$/stat # 15 and 16: the user and system time of all that it has waited for
  echo "$((SECONDS - start)) $(((fields[15] + fields[16]) / $(getconf CLK_TCK))) $name" >>"$times_file"
fi
exit "$status"
