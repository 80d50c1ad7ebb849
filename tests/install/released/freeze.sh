#!/usr/bin/env bash
# Writes VERSION.tar.xz here: the examples of a release, its pages that have code, and the paths of its installed headers.
#   freeze.sh VERSION COMMIT
set -euo pipefail
version=$1
commit=$2
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
mapfile -t pages < <(git grep -lE '^```(cpp|python)' "$commit" -- README.md docs | cut -d: -f2)
headers=$(git ls-tree -r --name-only "$commit" | sed -n '/^libmonitor/d; s|.*/include/||p')
git archive --add-virtual-file="headers.txt:$headers" "$commit" examples "${pages[@]}" | xz >"$here/$version.tar.xz"
