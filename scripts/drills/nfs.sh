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
# shellcheck source=scripts/drills/lib/guest.sh
source "$(dirname "$0")/lib/guest.sh"

bin=
case "${1:-}" in
  -h | --help) print_usage "$0"; exit 0 ;;
  --bin) bin=$(realpath -e "${2:?--bin needs a directory}") ;;
  "") ;;
  *) echo "nfs.sh: unknown option $1 (see --help)" >&2; exit 2 ;;
esac
require_guest
if [ -z "$bin" ]; then
  build_preset release pregel graphgen
  bin=$repository/build/release/bin
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

install_guest libevent-core-2.1-7 libsqlite3-0 libtirpc3 libwrap0
make_initrd "$repository/scripts/drills/lib/nfs_guest.sh" "$bin" nfsd nfsv4
say "starting Linux with an NFS 4.2 server and three mounts"
run_guest superstep_nfs_drill -m 2G
grep -q '^all cases passed' console.log
