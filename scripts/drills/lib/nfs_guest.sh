# shellcheck shell=bash
# What nfs.sh runs in its virtual machine: the server, three clients, and the cases. Its arguments are the directory of
# the prepared inputs, and a text that the titles of the cases must have.
set -eu
inputs=$1 only=$2
grep -q superstep_nfs_drill /proc/cmdline || { echo "nfs_guest.sh is for the virtual machine of nfs.sh" >&2; exit 2; }

mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
mkdir -p /dev/shm /drill/{export,local,node0,node1,node2,temp} /var/lib/nfs/v4recovery
for directory in /dev/shm /drill/export /drill/local; do mount -t tmpfs none "$directory"; done

mount -t nfsd nfsd /proc/fs/nfsd
touch /var/lib/nfs/{etab,rmtab}
exportfs -i -o rw,fsid=0,no_root_squash,no_subtree_check 127.0.0.1:/drill/export
mkdir /drill/export/quota
mount -t ext4 -o usrquota /dev/vda /drill/export/quota
chmod 1777 /drill/export/quota
setquota -u nobody 0 64M 0 0 /drill/export/quota
exportfs -i -o rw,fsid=1,all_squash,no_subtree_check 127.0.0.1:/drill/export/quota
rpc.mountd --no-nfs-version 2 --no-nfs-version 3
rpc.nfsd --no-nfs-version 3 --grace-time 10 4
for node in 0 1 2; do
  mount -i -t nfs -o vers=4.2,nosharecache,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/ /drill/node$node
done
mount -i -t nfs -o vers=4.1,nosharecache,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/quota /drill/temp

export TMPDIR=/dev/shm OMPI_MCA_pml=ob1 OMPI_MCA_btl=^tcp,ofi,openib,uct OMPI_MCA_ess_singleton_isolated=1
# shellcheck source=scripts/lib/mpi_env.sh
source "$(dirname "$0")/../../lib/mpi_env.sh"
cd /drill/local
failed=0

# on_nodes "0 1 2" COMMAND...: a rank on each of these mounts.
on_nodes() {
  local nodes=$1 node ranks=()
  shift
  for node in $nodes; do ranks+=(: -n 1 -wdir "/drill/node$node" "$@"); done
  timeout 900 mpirun "${mpi_flags[@]}" "${ranks[@]:1}"
}

# check TITLE COMMAND...
check() {
  local title=$1
  shift
  [[ $title == *"$only"* ]] || return 0
  if "$@" >log 2>&1 </dev/null; then
    echo "passed: $title"
  else
    echo "FAILED: $title"
    tail -n 4 log
    failed=$((failed + 1))
  fi
}

# same_file FILE COMMAND...: what the server has, and what each client sees, against one rank's local file.
same_file() {
  local file=$1 place
  shift
  "$@" --output "$file" && on_nodes "0 1 2" "$@" --output "$file" || return
  ls /drill/node? >/dev/null # a client may remember that the name was absent
  for place in export node0 node1 node2; do cmp "$file" "/drill/$place/$file" || return; done
}

job=(pregel pagerank --iterations 8 --quiet)
graph=(--generate kron:scale=12)

prepared_graph() {
  on_nodes "0 1 2" "${job[@]}" "${graph[@]}" --save-graph prepared &&
    on_nodes "1 2 0" "${job[@]}" --graph prepared --output prepared.txt && cmp ranks.txt /drill/export/prepared.txt
}

# The kill leaves half a checkpoint, whose directory another node then removes and creates again.
resume() {
  local saving=("${job[@]}" --checkpoint-dir ck --checkpoint-every 2 --checkpoint-required)
  ! on_nodes "0 1 2" "${saving[@]}" "${graph[@]}" --inject rank=1,superstep=6,where=checkpoint &&
    on_nodes "2 0 1" "${saving[@]}" --resume --output resumed.txt --metrics resumed.json &&
    grep -E '"resumed_from": *4\b' /drill/export/resumed.json && cmp ranks.txt /drill/export/resumed.txt
}

# The edges of this job take 24 MB on disk.
spilling=(pregel pagerank --iterations 2 --graph "$inputs/dense" --threads 1 --memory-limit 56M --temp-dir /drill/temp)

within_quota() {
  "${spilling[@]}" --output dense.txt | grep "edges are on disk" && cmp dense.txt "$inputs/dense.txt"
}

# The client learns of the quota only when it writes its cache back.
late_refusal() {
  local status=0
  head -c 42M /dev/zero >/drill/temp/filling && sync /drill/temp/filling || return
  "${spilling[@]}" --output refused.txt 2>errors || status=$?
  cat errors
  [ "$status" -eq 1 ] && [ ! -e refused.txt ] && grep -q "cannot keep a temporary file.*quota" errors
}

no_leftovers() { ! find /drill/export -name '*.tmp-*' -o -name '.nfs*' | grep .; }

check "text result" same_file ranks.txt "${job[@]}" "${graph[@]}"
check "HDF5 result" same_file ranks.h5 "${job[@]}" "${graph[@]}"
large=er:n=200000,edges=350000 # files of several blocks, so that every node writes
check "large text result" same_file degrees.txt pregel degree --generate $large --quiet
check "large HDF5 result" same_file degrees.h5 pregel degree --generate $large --quiet
check "compressed text graph" same_file graph.txt.zst graphgen $large
check "HDF5 graph" same_file graph.h5 graphgen $large
check "prepared graph" prepared_graph
check "checkpoints, a kill and a resume" resume
check "no temporary file is left" no_leftovers
check "NFS 4.1: temporary files within a quota" within_quota
check "NFS 4.1: a late refusal" late_refusal
if [ "$failed" -eq 0 ]; then echo "all cases passed"; else echo "$failed cases failed"; fi
