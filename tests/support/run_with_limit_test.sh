#!/usr/bin/env bash
# run_with_limit.sh passes the exit code on, leaves no process that holds the output, and ends what takes too long.
set -euo pipefail
limited=$(dirname "$0")/run_with_limit.sh
output=$(mktemp)
trap 'rm -f "$output"' EXIT

fail() {
  echo "$*" >&2
  exit 1
}

status=0
bash "$limited" quick 30 sh -c 'sleep 0.2; exit 7' >"$output" 2>&1 || status=$?
[ "$status" -eq 7 ] || fail "exit code $status instead of 7"
holders=$(find /proc/[0-9]*/fd -lname "$output" 2>/dev/null || true)
[ -z "$holders" ] || fail "the output is still open: $holders"

status=0
bash "$limited" endless 1 sleep 60 >"$output" 2>&1 || status=$?
[ "$status" -eq 143 ] || fail "exit code $status instead of 143"
grep -q "^TIME LIMIT: endless did not end within 1 s" "$output" || fail "no message: $(cat "$output")"

# A program of GoogleTests must reach its end.
if SUPERSTEP_TESTS_OF=a_test.cpp bash "$limited" early 30 true 2>"$output"; then fail "an early exit with code 0 has passed"; fi
grep -q "^early ended before its last test" "$output" || fail "no message: $(cat "$output")"
SUPERSTEP_TESTS_OF=a_test.cpp bash "$limited" whole 30 sh -c 'rm "$SUPERSTEP_TEST_UNFINISHED"' || fail "a whole run has failed"
