#!/usr/bin/env bash
# A job that spills to disk, on two hosts that talk over verbs with libfabric. Linux does not let an RDMA device pin a
# mapped file, so the job fails if MPI gets one. It must write the bytes that it writes on this machine.
#
#   tests/drills/rdma.sh [--bin DIRECTORY]
#
#   --bin DIRECTORY   the programs to try (default: the release preset, which is built)
#
# The machine is that of nfs.sh, with Soft-RoCE and a disk for /var/tmp. Needs Debian on x86-64 and Open MPI with
# libfabric, and takes some minutes. Exit code 0 only if the results are equal; 77 on other systems.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/../../scripts/lib/common.sh"
# shellcheck source=scripts/drills/lib/guest.sh
source "$repository/scripts/drills/lib/guest.sh"

bin=
case "${1:-}" in
  -h | --help) print_usage "$0"; exit 0 ;;
  --bin) bin=$(realpath -e "${2:?--bin needs a directory}") ;;
  "") ;;
  *) echo "rdma.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac
require_guest
if [ -z "$bin" ]; then
  build_preset release pregel
  bin=$repository/build/release/bin
fi

work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
cd "$work"
install_guest e2fsprogs ibverbs-providers iproute2
truncate -s 1G disk.img
mkfs.ext4 -q -O ^has_journal -E lazy_itable_init=0 disk.img

printf 'source,target\n1,2\n3,2\n' >edges.csv
awk 'BEGIN { print "id,note"; for (v = 0; v < 120000; v++) printf "%d,note %0195d\n", v, v }' >vertices.csv
job=(degree --graph edges.csv --vertices vertices.csv --vertex-columns "id,note" --threads 1)
"$bin/pregel" "${job[@]}" --quiet --output here.csv

# What mpirun takes for ssh: a host is a name of its own.
cat >agent <<'AGENT'
#!/bin/bash
while [[ $1 == -* ]]; do shift; done
exec unshare --uts bash -c "hostname host${1##*.}; ${*:2}"
AGENT
chmod +x agent

cat >job.sh <<JOB
set -eu
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
mkdir -p /dev/shm /dev/pts /drill
mount -t tmpfs none /dev/shm
mount -t devpts none /dev/pts
mount --bind '$work' /drill
mount -t ext4 /dev/vda /var/tmp
cd /drill
printf '%s\n' '127.0.0.1 localhost' '127.0.0.2 host2' '127.0.0.3 host3' >/etc/hosts
ip address add 192.0.2.1/24 dev dummy0
ip link set dummy0 mtu 4200 up
rdma link add rxe0 type rxe netdev dummy0
ulimit -l unlimited
export OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 OMPI_MCA_mpi_yield_when_idle=1
export OMPI_MCA_plm_rsh_agent=/drill/agent PRTE_MCA_plm_ssh_agent=/drill/agent
export OMPI_MCA_pml=cm OMPI_MCA_mtl=ofi OMPI_MCA_btl=self OMPI_MCA_osc=^ucx FI_PROVIDER='verbs;ofi_rxm' FI_UNIVERSE_SIZE=4
export OMPI_MCA_mtl_ofi_provider_include=\$FI_PROVIDER OMPI_MCA_opal_common_ofi_provider_include=\$FI_PROVIDER
timeout 900 mpirun --bind-to none --host 127.0.0.2,127.0.0.3 pregel ${job[*]@Q} --memory-limit 120M \\
  --output /var/tmp/there.csv 2>&1 | cat
echo "packets over verbs: \$(cat /sys/class/infiniband/rxe0/ports/1/hw_counters/sent_pkts)"
cmp here.csv /var/tmp/there.csv && echo "the results are equal"
JOB
make_initrd "$work/job.sh" "$bin" virtio_blk crc32c_generic crc32_generic ext4 dummy rdma_ucm rdma_rxe
say "starting Linux with Soft-RoCE"
run_guest superstep_rdma_drill -m 2G -drive file=disk.img,format=raw,if=virtio,cache=unsafe
grep -q '^edges are on disk' console.log
grep -q '^packets over verbs: [1-9]' console.log
grep -q '^the results are equal' console.log
