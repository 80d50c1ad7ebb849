# shellcheck shell=bash
# Scripts that consist of stages: the stage NAME is the function stage_NAME, with _ for -. Sourced after common.sh.

readonly stage_left_out=199 # the exit code of a stage that has chosen not to run

# require_stages NAME...: exit code 2 for one that does not exist.
require_stages() {
  local name
  for name in "$@"; do
    declare -F "stage_${name//-/_}" >/dev/null || { echo "${0##*/}: unknown stage or option $name (see --help)" >&2; exit 2; }
  done
}

# run_stages NAME...: each in a subshell that ends at its first failing command, also after a stage that has failed. Ends with
# their outcomes and times. Do not call it as a condition, which would switch `set -e` off.
run_stages() {
  local name began status outcomes=() failed=0
  for name in "$@"; do
    say "stage $name"
    began=$SECONDS
    (
      set -e
      "stage_${name//-/_}"
    )
    status=$?
    if [ "$status" -eq 0 ]; then
      outcomes+=("$name: passed after $((SECONDS - began)) s")
    elif [ "$status" -eq "$stage_left_out" ]; then
      outcomes+=("$name: left out")
    else
      outcomes+=("$name: FAILED with exit code $status after $((SECONDS - began)) s")
      failed=1
    fi
  done
  printf '== %s\n' "${outcomes[@]}"
  return "$failed"
}
