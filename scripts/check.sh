#!/usr/bin/env bash
# What needs no run of a program: format, lint.sh, spelling, links between files, layers, the GitHub workflow, the manual and
# the API reference.
#
#   scripts/check.sh [--quick] [--since COMMIT]
#
#   --quick          without clang-tidy
#   --since COMMIT   lint only what has changed since then
#
# A check whose tool is not installed is skipped with a line that says so, or fails with SUPERSTEP_STRICT_CHECKS=1.
# Exit code 0 only if nothing was found.
set -uo pipefail
source "$(dirname "$0")/lib/common.sh"

lint=()
while [ $# -gt 0 ]; do
  case "$1" in
    --quick) lint+=(--quick) ;;
    --since)
      lint+=(--since "${2:?--since needs a commit}")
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
scripts/lint.sh "${lint[@]}" || failed+=(lint)

install_check_tools || failed+=(tools)
PATH=$check_tools:$PATH # not earlier: their clang-format is another version

if command -v codespell >/dev/null 2>&1; then
  # British spelling, and names that look like slips.
  if git ls-files -z -- '*.md' '*.hpp' '*.cpp' '*.sh' '*.py' | xargs -0 codespell --ignore-words scripts/lib/words.txt; then
    say "spelling: clean"
  else
    failed+=(spelling)
  fi
else
  cannot_run "the check of spelling, as codespell is not installed" || failed+=(spelling)
fi

if command -v actionlint >/dev/null 2>&1; then
  if actionlint .github/workflows/*.yml; then say "workflow: clean"; else failed+=(workflow); fi
else
  cannot_run "the check of the workflow, as actionlint is not installed" || failed+=(workflow)
fi

if python3 scripts/lib/check_links.py; then say "links: clean"; else failed+=(links); fi
if python3 scripts/lib/check_layers.py; then say "layers: clean"; else failed+=(layers); fi

scripts/docs.sh || failed+=(documentation)

if [ ${#failed[@]} -gt 0 ]; then
  say "FAILED: ${failed[*]}" >&2
  exit 1
fi
