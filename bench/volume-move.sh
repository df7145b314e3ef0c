#!/usr/bin/env bash
# bench/volume-move.sh [MIB [ROUNDS]]: the downtime of a volume move, in turns with the last pass of rsync for the same changes,
# and then that of a stack's backup.
# Needs root, ./run --build (or SKEP_BIN), and Debian's docker.io, busybox-static, restic and rsync. It runs in namespaces of its own.
set -euo pipefail
[ $$ = 1 ] || exec unshare --net --pid --mount-proc --kill-child "$0" "$@"
mib=${1:-1024} rounds=${2:-3} work=$(mktemp -d)
export PATH="${SKEP_BIN:-$(realpath "$(dirname "$0")/../bin")}:$PATH:/usr/sbin" SWARM_SOCKET=$work/1/swarm.sock SWARM_NO_RESOLVE_IMAGE=1
ip link set lo up
mount -t tmpfs tmpfs /run
mount --bind "$work" "$work"
trap 'kill $(jobs -p); wait; umount -Rl "$work"; rm -rf "$work"' EXIT

await() { for _ in {1..600}; do "$@" &>/dev/null && return; sleep 0.2; done; "$@"; }
data() { echo "$work/$1/docker/volumes/data/_data"; }
is_ready() { swarmctl node ls | grep "node-$1 .*READY"; }

start_node() {
  local directory=$work/$1
  mkdir "$directory"
  dockerd --data-root "$directory/docker" --exec-root "$directory/exec" --pidfile "$directory/pid" -H "unix://$directory/docker.sock" \
    --bridge none --iptables=false &>"$directory/dockerd.log" &
  await docker -H "unix://$directory/docker.sock" info
  tar -c -C "$work/image" . | docker -H "unix://$directory/docker.sock" import - writer >/dev/null
  swarmd -d "$directory/state" --hostname "node-$1" --listen-control-api "$directory/swarm.sock" \
    --engine-addr "unix://$directory/docker.sock" "${@:2}" &>"$directory/swarmd.log" &
  await is_ready "$1"
}

# The worst case: the task changes 1 % of its 8 KiB pages only when it is told to stop, so the last pass has all of them.
mkdir "$work/image"
cp /bin/busybox "$work/image"
cat >"$work/image/task" <<TASK
cd /data
cat /proc/uptime >started
stop() {
  for page in \$(seq 0 100 $((mib * 128 - 1))); do dd if=/dev/urandom of=table bs=8k count=1 seek=\$page conv=notrunc status=none; done
  sync table
  cat /proc/uptime >stopped
  exit
}
trap stop TERM
while :; do sleep 1 & wait; done
TASK

start_node 1 --listen-remote-api 127.0.0.1:4242
swarmctl service create --name db --image writer --network host --mount type=volume,source=data,target=/data --stop-grace-period 1m \
  --label com.docker.stack.namespace=bench --command /busybox --args sh,/task --detach=false >/dev/null
start_node 2 --join-addr 127.0.0.1:4242 --join-token "$(swarmctl cluster inspect default | awk '/Worker:/ { print $2 }')"
head -c "${mib}M" /dev/urandom | tee "$work/copy" >"$(data 1)/table"

echo "$mib MiB, $(nproc) cores, load $(cut -d ' ' -f 1 /proc/loadavg) at start"
for ((round = 1, from = 1, to = 2; round <= rounds; round++, from = to, to = 3 - from)); do
  sync
  began=$EPOCHREALTIME
  swarmctl volume move data "node-$to" >/dev/null
  moved=$EPOCHREALTIME
  rsync --inplace --no-whole-file --fsync "$(data $to)/table" "$work/copy"
  awk -v began="$began" -v moved="$moved" -v synced="$EPOCHREALTIME" 'NR == 1 { stopped = $1 } NR == 2 {
    printf "downtime %.2f s, whole move %.1f s; last pass of rsync %.2f s\n", $1 - stopped, moved - began, synced - moved
  }' "$(data $to)"/{stopped,started}
  cmp "$(data $from)/table" "$(data $to)/table"
  swarmctl volume rm data --node "node-$from" >/dev/null
done

mkdir "$work/repository"
swarmctl repository add here "$work/repository" --passphrase-file <(echo bench passphrase) >/dev/null
for ((round = 1; round <= rounds; round++)); do
  sync
  began=$EPOCHREALTIME
  swarmctl stack backup bench >/dev/null
  awk -v began="$began" -v ended="$EPOCHREALTIME" 'NR == 1 { stopped = $1 } NR == 2 {
    printf "downtime %.2f s, whole backup %.1f s\n", $1 - stopped, ended - began
  }' "$(data $from)"/{stopped,started}
done
swarmctl service rm db >/dev/null
