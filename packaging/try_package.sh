#!/usr/bin/env bash
# Installs a package, computes PageRank with it on two ranks outside the checkout, and removes it again.
#
#   packaging/try_package.sh PACKAGE GRAPH_FILE [INSTALLER_ARGUMENT...]
#
#   CHANNEL/PLATFORM/NAME.conda   goes into a new environment, by micromamba, mamba or conda
#   NAME.whl or git+URL           goes into a new virtual environment of python3, or of $SUPERSTEP_PYTHON, by pip
#   NAME.deb                      goes into the system, by apt-get; needs root
#
# The program and the Python package must agree, and a job that loses a rank must write the same bytes: after a relaunch by
# supervise and, with Open MPI 5, after recovery in place. A vertex program in Python must agree with the built-in search; it is
# compiled if Numba is installed, for example as an INSTALLER_ARGUMENT. The job of several steps in examples/python must write the
# same tables with and without a kill. Then `superstep check`, `scale` and `drill` run.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/../scripts/lib/common.sh"

fail() {
  echo "try_package.sh: $*" >&2
  exit 1
}

install_conda() {
  local conda file build
  conda=$(command -v micromamba || command -v mamba || command -v conda) || fail "needs micromamba, mamba or conda"
  file=$(basename "$package" .conda)
  build=${file#superstep-mpi-}
  run_logged install.log "$conda" create -y -p "$prefix" --override-channels -c "file://${package%/*/*}" -c conda-forge \
    "superstep-mpi=${build/-/=}" "$@"
  if [ -n "$(find "$prefix" -name cc1plus -o -name clang++)" ]; then fail "the package depends on a compiler"; fi
}

install_with_pip() {
  run_logged install.log "${SUPERSTEP_PYTHON:-python3}" -m venv --system-site-packages "$prefix"
  run_logged install.log "$prefix/bin/python3" -m pip install "$@" "$package"
}

install_deb() {
  [ "$(id -u)" -eq 0 ] || fail "only root can install a Debian package"
  [ -n "$(missing_packages superstep)" ] || fail "superstep is installed already, and would be removed"
  prefix=/usr
  trap 'run_logged remove.log apt-get purge -y superstep; rm -rf "$work"' EXIT
  run_logged install.log apt-get install -y --no-install-recommends "$@" "$package"
}

# pagerank NAME "LAUNCHER" [OPTION...]: writes NAME.txt and NAME.log.
pagerank() {
  local launcher
  read -ra launcher <<<"$2"
  run_logged "$1.log" timeout 300 "${launcher[@]}" "${mpi_flags[@]}" -n 2 pregel pagerank --graph "$graph" --iterations 30 \
    --output "$1.txt" "${@:3}" </dev/null
}

# survive NAME "LAUNCHER" PATTERN: the pattern is how the log reports the recovery.
survive() {
  pagerank "$1" "$2" --checkpoint-dir "$1" --checkpoint-every 5 --inject rank=1,superstep=12
  grep -E "$3" "$1.log" || fail "no recovery in this log: $(cat "$1.log")"
  cmp plain.txt "$1.txt"
  say "a killed rank under $2: the same bytes"
}

# several_steps: from CSV files of names to four CSV files, alone and on two ranks of which one dies.
several_steps() {
  local job=(python3 suspects.py bank/payments.csv bank/accounts.csv)
  cp "$repository"/examples/python/{suspects,make_payments}.py .
  python3 make_payments.py bank
  run_logged alone.log timeout 300 "${job[@]}" alone </dev/null
  run_logged steps.log timeout 300 supervise -- mpirun "${mpi_flags[@]}" -n 2 "${job[@]}" after_kill --checkpoint-dir steps \
    --inject rank=1,superstep=4 </dev/null
  grep 'had finished' steps.log || fail "no step was restored in this log: $(cat steps.log)"
  diff -r alone after_kill
  say "a job of several steps: the same tables after a kill, SHA-256 $(cat alone/*.csv | sha256sum | cut -c 1-16)"
}

case "${1:-}" in -h | --help) print_usage "$0"; exit 0 ;; esac
[ $# -ge 2 ] || fail "needs a package and a graph file (see --help)"
package=$1
[[ $package == git+* ]] || package=$(realpath -e "$package")
graph=$(realpath -e "$2")
shift 2

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
prefix=$work/environment
unset PYTHONPATH
export PYTHONDONTWRITEBYTECODE=1
case "$package" in
  git+* | *.whl) install_with_pip "$@" ;;
  *.conda) install_conda "$@" ;;
  *.deb) install_deb "$@" ;;
  *) fail "$package is no known kind of package (see --help)" ;;
esac
PATH=$prefix/bin:$PATH
# shellcheck source=scripts/lib/mpi_env.sh
source "$repository/scripts/lib/mpi_env.sh"
for program in pregel pstrain graphlearn ringbench graphgen supervise superstep-report; do
  run_logged help.log "$prefix/bin/$program" --help
done

pagerank plain mpirun
say "pregel: $(wc -l <plain.txt) vertices, SHA-256 $(sha256sum plain.txt | cut -c 1-16)"
run_logged python.log timeout 300 mpirun "${mpi_flags[@]}" -n 2 python3 -c '
import sys, superstep
assert superstep.__file__.startswith(sys.argv[2]) and superstep.size() == 2
written = {vertex: float(value) for vertex, value in map(str.split, open("plain.txt"))}
computed = superstep.Graph.read(sys.argv[1]).pagerank(iterations=30).top(len(written))
assert {str(vertex): value for vertex, value in computed} == written
assert abs(sum(written.values()) - 1) < 1e-6' "$graph" "$prefix" </dev/null
say "Python: the same values"
cp "$repository/examples/python/gallery.py" .
run_logged program.log timeout 300 mpirun "${mpi_flags[@]}" -n 2 python3 -c '
import importlib.util, sys, gallery, superstep
compiled = importlib.util.find_spec("numba") is not None
graph = superstep.Graph.read(sys.argv[1])
[(source, _)] = graph.pagerank().top(1)
assert gallery.paths(graph, source, compiled=compiled).values.tolist() == graph.sssp(source).values.tolist()
print("compiled" if compiled else "not compiled, as Numba is not installed")' "$graph" </dev/null
say "a vertex program in Python: the distances of sssp; $(tail -n 1 program.log)"
survive relaunched "supervise -- mpirun" 'checkpoint of superstep'
if [ "$mpi_flavour" = openmpi5 ]; then
  survive in_place "mpirun --with-ft ulfm" 'rank 1 of 2 died'
fi
several_steps

job=(pregel pagerank --graph "$graph" --iterations 30)
superstep check --dir . -- mpirun "${mpi_flags[@]}" -n 2
superstep scale strong --ranks 1,2 --runs 1 -- mpirun "${mpi_flags[@]}" "${job[@]}"
superstep drill -- mpirun "${mpi_flags[@]}" -n 2 "${job[@]}" --checkpoint-dir checkpoints
scripts=$prefix/share/superstep
[ -f "$scripts/scripts/slurm/check.sbatch" ] && [ -x "$scripts/$(<"$scripts/programs_directory.txt")/superstep" ] ||
  fail "the batch scripts are missing, or do not find the programs"
