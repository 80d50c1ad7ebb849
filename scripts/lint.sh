#!/usr/bin/env bash
# Runs ruff and shellcheck on the scripts that were added after release 0.2.0, and mypy on those in Python that are no tests.
#
#   scripts/lint.sh
#
# The tools are installed from conda-forge below ${SUPERSTEP_CACHE:-$HOME/.cache/superstep}, where there is micromamba.
# A tool that is missing is skipped with a line that says so. Exit code 0 only if nothing was found.
set -uo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
case "${1:-}" in
  "") ;;
  -h | --help) print_usage "$0"; exit 0 ;;
  *) echo "lint.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac
cd "$repository" || exit 1

release=bbe61c1
if ! git cat-file -e "$release" 2>/dev/null; then
  say "lint: skipped, this clone does not have commit $release"
  exit 0
fi
tools=${SUPERSTEP_CACHE:-$HOME/.cache/superstep}/lint
PATH=$tools/bin:$PATH
if [ ! -x "$tools/bin/ruff" ] && command -v micromamba >/dev/null; then
  run_logged build/install_lint.log micromamba create -y -p "$tools" -c conda-forge ruff=0.16 shellcheck mypy
fi

status=0
# lint "COMMAND" PATHSPEC...
lint() {
  local command files
  read -r -a command <<<"$1"
  mapfile -t files < <(git diff --name-only --find-renames --diff-filter=A "$release" -- "${@:2}")
  if ! "${command[0]}" --version >/dev/null 2>&1; then
    say "${command[0]}: skipped, it is not installed"
  elif "${command[@]}" "${files[@]}"; then
    say "${command[0]}: clean"
  else
    status=1
  fi
}

lint "ruff check --quiet --no-cache" '*.py'
lint "shellcheck --external-sources" '*.sh' '*.sbatch'
lint "mypy --cache-dir build/mypy --disallow-untyped-defs --ignore-missing-imports --follow-imports silent" '*.py' ':!*tests/*'
exit "$status"
