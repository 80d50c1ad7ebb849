#!/usr/bin/env bash
# Makes the API reference from the public headers: build/docs/html/index.html. Needs doxygen; its theme is doxygen-awesome-css.
#
#   scripts/docs.sh
#
# Exit code 1 if a public symbol is not documented.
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
if ! command -v doxygen >/dev/null 2>&1; then
  echo "docs.sh: doxygen is not installed" >&2
  exit 1
fi
cd "$repository"
mkdir -p build/docs
theme=/usr/share/doxygen-awesome-css/doxygen-awesome.css
[ -f "$theme" ] || say "API reference: without its theme, as doxygen-awesome-css is not installed"
log=build/docs/warnings.log
cat >build/docs/start.md <<'MARKDOWN'
# Superstep

The public headers. Where to begin:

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
