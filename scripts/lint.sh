#!/usr/bin/env bash
# Lints the files that were added after release 0.2.0, tests too: clang-tidy, ruff, shellcheck, and mypy on Python that is no
# test. Older files are exempt, also when they have moved.
#
#   scripts/lint.sh [--quick] [--since COMMIT]
#
#   --quick          without clang-tidy, which needs the build's dependencies, and minutes until it has cached its verdicts
#   --since COMMIT   only those of the files that have changed since then
#
# The tools are those of scripts/lib/check_tools.yml where there is micromamba, mamba or conda, else those in PATH. One that is
# missing is skipped with a line that says so, or fails with SUPERSTEP_STRICT_CHECKS=1. Exit code 0 only if nothing was found.
set -uo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/lib/common.sh"

release=${SUPERSTEP_LINT_AFTER:-bbe61c1} # the test of this script has a history of its own
quick=no since=$release
while [ $# -gt 0 ]; do
  case "$1" in
    --quick) quick=yes ;;
    --since) since=${2:?--since needs a commit}; shift ;;
    -h | --help) print_usage "$0"; exit 0 ;;
    *) echo "lint.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
  esac
  shift
done
cd "$repository" || exit 1

if ! git cat-file -e "$release" 2>/dev/null; then
  cannot_run "the linters, as this clone does not have commit $release"
  exit
fi
git cat-file -e "$since" || exit 2
install_check_tools || exit 1

# Where the release's files are now. It follows each move, as a file that has changed much no longer looks like its old self.
moved_files() {
  { git ls-tree -r --name-only "$release"; git log --reverse --format= --name-status --find-renames -l0 --diff-filter=R "$release.."; } |
    awk -F '\t' 'NF == 1 { old[$1] } NF == 3 && $2 in old { old[$3]; delete old[$2] } END { for (file in old) print file }' | sort
}

mapfile -t added < <(
  comm -12 <(git diff --name-only --find-renames -l0 --diff-filter=A "$release" | sort) <(git diff --name-only "$since" | sort) |
    comm -23 - <(moved_files)
  git ls-files --others --exclude-standard
)

# added_files ENDINGS [INTERPRETER]: those with one of the endings, or with that interpreter in their first line.
added_files() {
  local file
  for file in "${added[@]}"; do
    if [[ $file =~ \.($1)$ ]] || { [ $# -gt 1 ] && head -n 1 "$file" | grep -qE "^#!.*\b($2)\b"; }; then echo "$file"; fi
  done
}

status=0
# lint TOOL ARGUMENT...: on the files that standard input names.
lint() {
  local tool=$1 command files
  mapfile -t files
  [ ${#files[@]} -gt 0 ] || return 0
  command=("$(PATH=$check_tools:$PATH command -v "$tool")")
  if ! "${command[0]}" --version >/dev/null 2>&1; then
    cannot_run "$tool, as it is not installed" || status=1
    return
  fi
  if [ "$tool" = clang-tidy ]; then
    run_logged build/lint/configure.log cmake --fresh -S . -B build/lint -G Ninja -DSUPERSTEP_UNITY=OFF || status=1
    command=(python3 -B scripts/lib/tidy.py "${command[0]}" build/lint "$superstep_cache/tidy")
  fi
  if "${command[@]}" "${@:2}" "${files[@]}"; then
    say "$tool: clean"
  else
    say "$tool: FAILED"
    status=1
  fi
}

lint ruff check --quiet --no-cache < <(added_files 'pyi?' 'python3?')
lint shellcheck --external-sources < <(added_files 'sh|bash|sbatch' 'sh|bash')
# A run for each top folder: scripts of different folders import different modules of one name.
typed=$(added_files 'pyi?' 'python3?' | grep -vE '(^|/)tests/')
mapfile -t tops < <(cut -d/ -f1 <<<"$typed" | sort -u | grep .)
for top in "${tops[@]}"; do
  lint mypy --cache-dir "build/mypy/$top" --disallow-untyped-defs --ignore-missing-imports --follow-imports silent \
    --scripts-are-modules < <(grep -E "^$top(/|$)" <<<"$typed")
done
[ "$quick" = yes ] || lint clang-tidy < <(added_files 'c|h|cpp|hpp')
exit "$status"
