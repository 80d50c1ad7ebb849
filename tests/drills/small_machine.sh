#!/usr/bin/env bash
# A job on a machine that is too small for it, where the page cache cannot help. Without any option for memory, it must
# write the bytes that it writes on this machine. The drill prints what the job has read from the disk and written to it.
#
#   tests/drills/small_machine.sh [--bin DIRECTORY] [--memory MEBIBYTES] [-- ARGUMENTS OF PREGEL]
#
#   --bin DIRECTORY      the programs to try (default: the release preset, which is built)
#   --memory MEBIBYTES   of the machine, of which its kernel takes about 80 (default: 256)
#   ARGUMENTS            with absolute paths (default: wcc --generate kron:scale=20,degree=32)
#
# The machine is that of nfs.sh, with a disk for /var/tmp. Needs Debian on x86-64 and Open MPI, and takes some minutes.
# Exit code 0 only if the results are equal; 77 on other systems.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/../../scripts/lib/common.sh"
# shellcheck source=scripts/drills/lib/guest.sh
source "$repository/scripts/drills/lib/guest.sh"

bin=
memory=256
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) print_usage "$0"; exit 0 ;;
    --bin) bin=$(realpath -e "${2:?--bin needs a directory}"); shift 2 ;;
    --memory) memory=${2:?--memory needs a number}; shift 2 ;;
    --) shift; break ;;
    *) echo "small_machine.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
  esac
done
[ $# -gt 0 ] || set -- wcc --generate kron:scale=20,degree=32
require_guest
if [ -z "$bin" ]; then
  build_preset release pregel
  bin=$repository/build/release/bin
fi

work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
cd "$work"
install_guest e2fsprogs
"$bin/pregel" "$@" --quiet --output here.csv
truncate -s 64G disk.img
mkfs.ext4 -q -O ^has_journal -N 4096 -E lazy_itable_init=0 disk.img

cat >job.sh <<JOB
set -eu
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
mkdir -p /dev/shm /drill
mount -t tmpfs none /dev/shm
mount --bind '$work' /drill
mount -t ext4 /dev/vda /var/tmp
export OMPI_MCA_pml=ob1 OMPI_MCA_btl=self OMPI_MCA_ess_singleton_isolated=1
awk '/^MemAvailable/ {printf "available memory: %.0f MB\n", \$2 * 1024 / 1e6}' /proc/meminfo
pregel ${*@Q} --output /var/tmp/there.csv 2>&1 | cat
awk '{printf "disk: %.0f MB read, %.0f MB written\n", \$3 * 512 / 1e6, \$7 * 512 / 1e6}' /sys/block/vda/stat
cmp /drill/here.csv /var/tmp/there.csv && echo "the results are equal"
JOB
make_initrd "$work/job.sh" "$bin" virtio_blk crc32c_generic ext4
say "starting Linux with $memory MiB of memory"
run_guest superstep_small_machine -m "$memory" -drive file=disk.img,format=raw,if=virtio,cache=unsafe
grep -q '^the results are equal' console.log
