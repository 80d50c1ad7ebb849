#!/usr/bin/env bash
# What needs no run of a program: format, lint.sh, spelling, links between files, documentation of public symbols, and clang-tidy on what
# has changed.
#
#   scripts/check.sh [--quick] [--since COMMIT]
#
#   --quick          without clang-tidy
#   --since COMMIT   what has changed since then (default: the last commit, and what is not committed yet)
#
# A check whose tool is not installed is skipped with a line that says so. clang-tidy reads how files are compiled from
# build/release, which scripts/test.sh makes. Exit code 0 only if nothing was found.
set -uo pipefail
source "$(dirname "$0")/lib/common.sh"

quick=no since=HEAD~1
while [ $# -gt 0 ]; do
  case "$1" in
    --quick) quick=yes ;;
    --since)
      since=${2:?--since needs a commit}
      shift
      ;;
    -h | --help)
      print_usage "$0"
      exit 0
      ;;
    *)
      echo "check.sh: unknown option $1 (see --help)" >&2
      exit 2
      ;;
  esac
  shift
done
cd "$repository" || exit 1
failed=()

scripts/check_format.sh || failed+=(format)
scripts/lint.sh || failed+=(lint)

if command -v codespell >/dev/null 2>&1; then
  # British spelling, and names that look like slips.
  if git ls-files -z -- '*.md' '*.hpp' '*.cpp' '*.sh' '*.py' | xargs -0 codespell --ignore-words scripts/lib/words.txt; then
    say "spelling: clean"
  else
    failed+=(spelling)
  fi
else
  say "spelling: skipped, codespell is not installed"
fi

if python3 scripts/lib/check_links.py; then say "links: clean"; else failed+=(links); fi

if ! command -v doxygen >/dev/null 2>&1; then
  say "API reference: skipped, doxygen is not installed"
else
  scripts/docs.sh || failed+=("API reference")
fi

if [ "$quick" = no ]; then
  if ! command -v clang-tidy >/dev/null 2>&1; then
    say "clang-tidy: skipped, it is not installed"
  elif [ ! -f build/release/compile_commands.json ]; then
    say "clang-tidy: skipped, as build/release is not there (scripts/test.sh makes it)"
  else
    mapfile -t changed < <(git diff --name-only --diff-filter=d "$since" -- 'lib*.cpp' 'drivers/*.cpp')
    say "clang-tidy: ${#changed[@]} files changed since $since"
    if [ ${#changed[@]} -gt 0 ] &&
      ! printf '%s\0' "${changed[@]}" | xargs -0 -n 1 -P "$jobs" clang-tidy -p build/release --quiet --warnings-as-errors='*'; then
      failed+=(clang-tidy)
    fi
  fi
fi

if [ ${#failed[@]} -gt 0 ]; then
  say "FAILED: ${failed[*]}" >&2
  exit 1
fi
