#!/usr/bin/env bash
# Builds the documentation. A part whose tool is missing is skipped, with a message.
#
#   scripts/docs.sh
#
#   build/docs/manual/index.html   the manual; needs MkDocs 1.6 or later and mkdocs-material. Its search needs a web
#                                  server, such as `mkdocs serve`
#   build/docs/html/index.html     the API reference; needs doxygen, and doxygen-awesome-css for its theme
#
# Exit code 1 for a broken link or anchor, a page that docs/README.md does not list, or an undocumented public symbol.
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"
case "${1:-}" in
  "") ;;
  -h | --help)
    print_usage "$0"
    exit 0
    ;;
  *)
    echo "docs.sh: unknown option $1 (see --help)" >&2
    exit 2
    ;;
esac
cd "$repository"
status=0

if ! command -v mkdocs >/dev/null 2>&1; then
  cannot_run "the build of the manual, as mkdocs is not installed" || status=1
elif [[ $(mkdocs --version) == *"version 1."[0-5].* || $(mkdocs build --help) != *material* ]]; then
  cannot_run "the build of the manual, as it needs MkDocs 1.6 or later and mkdocs-material" || status=1
elif report=$(PYTHONDONTWRITEBYTECODE=1 mkdocs build --strict 2>&1); then # --quiet would hide warnings from --strict
  say "manual: build/docs/manual/index.html"
else
  echo "$report" >&2
  status=1
fi

if ! command -v doxygen >/dev/null 2>&1; then
  cannot_run "the build of the API reference, as doxygen is not installed" || status=1
  exit "$status"
fi
mkdir -p build/docs
theme=/usr/share/doxygen-awesome-css/doxygen-awesome.css
[ -f "$theme" ] || say "API reference: without its theme, as doxygen-awesome-css is not installed"
log=build/docs/warnings.log
cat >build/docs/start.md <<'MARKDOWN'
# Superstep

The installed headers. Only what the manual shows is promised (docs/reference/cpp_api.md). Where to begin:

- `pregel/program.hpp`: a vertex program with the command line of `pregel`
- `pregel/algorithms/functions.hpp`: the graph algorithms as functions
- `pregel/job/job.hpp`: a job that survives the death of a rank
- `ps/trainer.hpp`: training on the parameter server
- `collectives/all_reduce.hpp`: all-reduce

The user guide is in `docs/` of the repository and of the installed copy.
MARKDOWN
{
  cat docs/Doxyfile
  echo "WARN_LOGFILE = $log"
  if [ -f "$theme" ]; then echo "HTML_EXTRA_STYLESHEET = $theme"; fi
} | doxygen - >/dev/null
found=$(grep -c 'warning:' "$log" || true)
say "API reference: build/docs/html/index.html"
if [ "$found" -gt 0 ]; then
  cat "$log" >&2
  exit 1
fi
exit "$status"
