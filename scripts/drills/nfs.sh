#!/usr/bin/env bash
# Jobs on a real NFS: three ranks, each on a mount with a cache of its own, as on three nodes. Results, graphs, prepared
# graphs and a resumed job must have the bytes that one rank writes to a local disk.
#
#   scripts/drills/nfs.sh [--bin DIRECTORY]
#
#   --bin DIRECTORY   the programs to try (default: the release preset, which is built)
#
# Server and clients are Debian's kernel in QEMU, emulated and without a network. It sees this machine's files read-only.
# QEMU is installed if it is missing; kernel and NFS tools are only unpacked, below ${SUPERSTEP_CACHE:-$HOME/.cache/superstep}.
# Needs Debian on x86-64 and Open MPI, and takes a few minutes. Exit code 0 only if all passed; 77 on other systems.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname "$0")/../lib/common.sh"

bin=
case "${1:-}" in
  -h | --help) print_usage "$0"; exit 0 ;;
  --bin) bin=$(realpath -e "${2:?--bin needs a directory}") ;;
  "") ;;
  *) echo "nfs.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac
if [ "$(dpkg --print-architecture 2>/dev/null)" != amd64 ]; then
  say "SKIPPED: the NFS drill needs Debian on x86-64"
  exit 77
fi
if [ -z "$bin" ]; then
  build_preset release pregel graphgen
  bin=$repository/build/release/bin
fi

PATH=$PATH:/usr/sbin:/sbin
mapfile -t missing < <(missing_packages qemu-system-x86 kmod cpio libevent-core-2.1-7 libsqlite3-0 libtirpc3 libwrap0)
[ ${#missing[@]} -eq 0 ] || install_packages install_nfs_drill "${missing[@]}"
tools=${SUPERSTEP_CACHE:-$HOME/.cache/superstep}/nfs
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

unpack_tools() {
  local kernel package
  kernel=$(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ {print $2}')
  say "unpacking $kernel and the NFS server into $tools"
  run_logged "$work/download.log" apt-get download "$kernel" nfs-kernel-server busybox-static
  rm -rf "$tools"
  mkdir -p "$tools"
  for package in ./*.deb; do dpkg-deb -x "$package" "$tools"; done
  [ -d "$tools/lib" ] || ln -s usr/lib "$tools/lib"
  depmod -b "$tools" "${kernel#linux-image-}"
  echo "${kernel#linux-image-}" >"$tools/version"
}

# The first process loads the modules, lays a writable layer in memory over this machine's files, and runs the cases there.
make_initrd() {
  local module
  mkdir -p initrd/{host,layer,new}
  cp "$(find "$tools" -path '*bin/busybox' -print -quit)" initrd/busybox
  {
    echo '#!/busybox sh'
    modprobe -d "$tools" -S "$version" --show-depends -a virtio_pci 9pnet_virtio 9p overlay nfsd nfsv4 |
      awk '$1 == "insmod" && !seen[$2]++ {print $2}' | while read -r module; do
      cp "$module" initrd
      echo "/busybox insmod /${module##*/}"
    done
    cat <<INIT
/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs layer /layer
/busybox mkdir /layer/upper /layer/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/layer/upper,workdir=/layer/work root /new
/busybox mount -t proc proc /new/proc
/busybox ip link set lo up
/busybox hostname localhost
PATH='$bin:$tools/usr/sbin:$PATH' HOME=/root /busybox chroot /new /bin/bash '$repository/scripts/drills/lib/nfs_guest.sh'
/busybox poweroff -f
INIT
  } >initrd/init
  chmod +x initrd/init
  (cd initrd && find . | cpio --quiet -o -H newc) >initrd.img
}

[ -e "$tools/version" ] || unpack_tools
version=$(<"$tools/version")
make_initrd
say "starting Linux $version with an NFS 4.2 server and three mounts"
timeout --foreground 3600 qemu-system-x86_64 -accel tcg -cpu Westmere -m 2G -nic none -display none -serial stdio -no-reboot \
  -kernel "$tools/boot/vmlinuz-$version" -initrd initrd.img \
  -append "console=ttyS0 loglevel=1 panic=-1 mitigations=off superstep_nfs_drill" \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap </dev/null | tee console.log
grep -q '^all cases passed' console.log
