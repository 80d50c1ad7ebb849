#!/usr/bin/env bash
# Runs a program on a simulated cluster, by SimGrid (docs/reference/simulation.md). Builds the preset `simulated` if the program is not
# there yet. Times that the program prints are simulated.
#
#   scripts/simulate.sh [OPTIONS] pregel|pstrain|ringbench|graphgen [ARGUMENT...]
#
#   scripts/simulate.sh --hosts 256 --rate 10gbit --latency 5us ringbench --algorithms ring,mpi --min 1M --max 1M
#
#   --hosts N            (16)
#   --ranks-per-host R   each has a core (1)
#   --rate RATE          of a host's link in each direction: 200mbit, 2.5gbit (10gbit)
#   --latency TIME       between two hosts of one switch: 500ns, 5us, 1ms (5us)
#   --topology NAME      cluster (one switch without a limit), fat-tree, torus or dragonfly (cluster)
#   --speeds FILE        a number a line: how fast each host computes, where this machine is 1 (all 1)
#   --shared-cores N     all hosts together have N cores, as virtual hosts on one machine do
#   --free-computing     only the network takes time, and times are the same in every run
#   --platform FILE      keep SimGrid's description of the cluster there
#   --cfg=NAME:VALUE     a setting of SimGrid; so is --log=…
set -euo pipefail
source "$(dirname "$0")/lib/common.sh"

refuse() {
  echo "simulate.sh: error: $*" >&2
  exit 2
}

hosts=16 per_host=1 kept='' cluster=() settings=()
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) print_usage "$0"; exit 0 ;;
    --free-computing) settings+=(--cfg=smpi/simulate-computation:no); shift; continue ;;
    --cfg=* | --log=*) settings+=("$1"); shift; continue ;;
    --hosts | --ranks-per-host | --rate | --latency | --topology | --speeds | --shared-cores | --platform) [ $# -gt 1 ] || refuse "$1 needs a value" ;;
    -*) refuse "unknown option $1 (see --help)" ;;
    *) break ;;
  esac
  case "$1" in
    --hosts) hosts=$2 ;;
    --ranks-per-host) per_host=$2 ;;
    --platform) kept=$2 ;;
    *) cluster+=("$1=$2") ;;
  esac
  shift 2
done
case "${1:-}" in
  pregel | pstrain | ringbench | graphgen) ;;
  *) refuse "the command must begin with pregel, pstrain, ringbench or graphgen (see --help)" ;;
esac

work=$(mktemp -d "${TMPDIR:-/var/tmp}/superstep-simulation-XXXXXX")
trap 'rm -rf "$work"' EXIT
python3 "$repository/scripts/lib/simgrid_platform.py" --hosts="$hosts" --ranks-per-host="$per_host" \
  ${cluster[@]+"${cluster[@]}"} "$work/platform.xml" "$work/hosts"
[ -z "$kept" ] || cp "$work/platform.xml" "$kept"

command -v smpirun >/dev/null || refuse "SimGrid is not installed (Debian: apt-get install libsimgrid-dev)"
program=$repository/build/simulated/bin/$1
[ -f "$program" ] || build_preset simulated "$1" >&2
shift

# Links share their rate equally among flows and have none of the corrections that SimGrid fitted to one cluster. A send takes
# its rank a microsecond, and a poll a tenth; the libraries pause between polls. smpi/async-small-thresh stays off: with it
# SimGrid 3.32 deadlocks on short and long messages of one tag.
usual=("smpi/tmpdir:$work" network/model:CM02 network/crosstraffic:0 network/TCP-gamma:0 smpi/host-speed:1Gf smpi/os:0:1e-6:0
  smpi/ois:0:1e-6:0 smpi/test:1e-7 smpi/iprobe:1e-7 smpi/grow-injected-times:no smpi/errors-are-fatal:no
  contexts/stack-size:2048)
# MPI's own collectives are those for short vectors. SimGrid's copies of MPICH's and Open MPI's choices begin each
# communicator with a message for each pair of ranks.
usual+=(smpi/allreduce:rdb smpi/bcast:binomial_tree smpi/barrier:ompi_bruck smpi/reduce:binomial smpi/gather:ompi_binomial
  smpi/allgather:bruck smpi/allgatherv:ompi_bruck smpi/alltoall:bruck smpi/alltoallv:ring)
# smpirun would split arguments at their blanks, so the simulator is started as that script starts it. It ends with code 0
# when all ranks wait for each other.
simulator=$(grep -m 1 -o '/[^" ]*/smpimain' "$(command -v smpirun)")
usual+=("smpi/np:$((hosts * per_host))" "smpi/hostfile:$work/hosts" smpi/privatization:dlopen surf/precision:1e-9)
(exec -a "${program##*/}" "$simulator" "$program" --log=root.thres:error --log="ker_engine.app:file:$work/deadlock" \
  "${usual[@]/#/--cfg=}" ${settings[@]+"${settings[@]}"} "$work/platform.xml" "$@")
if [ -s "$work/deadlock" ]; then
  cat "$work/deadlock" >&2
  exit 1
fi
