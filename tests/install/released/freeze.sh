#!/usr/bin/env bash
# Replaces the archive here by VERSION.tar.xz: the examples of a release, the pages of its user manual that have code, and the
# header paths that these examples and this manual name.
#   freeze.sh VERSION COMMIT
set -euo pipefail
version=$1
commit=$2
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
manual=(README.md docs/start docs/guides docs/reference)
mapfile -t pages < <(git grep -lE '^```(cpp|python)' "$commit" -- "${manual[@]}" | cut -d: -f2)
headers=$(git grep -ohE '(include/|["`])(collectives|core|learn|pregel|ps)/[a-z_/]+\.hpp' "$commit" -- "${manual[@]}" examples |
  sed -E 's,^(include/|["`]),,' | sort -u)
rm -f "$here"/*.tar.xz
git archive --add-virtual-file="headers.txt:$headers" "$commit" examples "${pages[@]}" | xz >"$here/$version.tar.xz"
