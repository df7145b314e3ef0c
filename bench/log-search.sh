#!/usr/bin/env bash
# bench/log-search.sh [ROUNDS]: the time to search 1 GB of a node's kept logs, in turns with grep on the same files.
# Needs root, and ./run --build (or SKEP_BIN). It runs in namespaces of its own.
set -euo pipefail
[ $$ = 1 ] || exec unshare --net --pid --mount-proc --kill-child "$0" "$@"
rounds=${1:-3} work=$(mktemp -d) logs=$work/state/worker/logs
export PATH="${SKEP_BIN:-$(realpath "$(dirname "$0")/../bin")}:$PATH" SWARM_SOCKET=$work/swarm.sock
ip link set lo up
trap 'kill $(jobs -p); wait; rm -rf "$work"' EXIT

swarmd -d "$work/state" --listen-control-api "$SWARM_SOCKET" --listen-remote-api 127.0.0.1:4242 --engine-addr "unix://$work/none" \
  --task-log-size 2GiB --allow-root-tasks &>"$work/swarmd.log" &
for _ in {1..100}; do swarmctl node ls &>/dev/null && break; sleep 0.2; done

# A node samples a task that writes much, so many tasks write 5 MB each: lines of 100 bytes, and one error.
chmod 755 "$work"
awk 'BEGIN {
  for (i = 0; i < 50000; i++)
    printf "2026-01-01T00:00:00Z INFO request served method=GET path=/orders/%06d status=200 duration=%03dms ok\n", i, i % 1000
  print "ERROR request failed: status=502, timeout of the database"
}' >"$work/lines"
swarmctl service create --name web --runtime process --command /bin/cat --args "$work/lines" --mode replicated-job --replicas 200 \
  --max-concurrent 4 --detach=false >/dev/null
size=0
until [ "$size" = "$(du -s "$logs")" ]; do size=$(du -s "$logs"); sleep 3; done
swarmctl service rm web >/dev/null
until [ -z "$(swarmctl task ls --all --quiet)" ]; do sleep 1; done
sync

echo "$(du -sm "$logs" | cut -f 1) MiB of kept logs, $(nproc) cores, load $(cut -d ' ' -f 1 /proc/loadavg) at start"
for pattern in timeout 'error|panic' 'status=5[0-9]{2}.*database'; do
  for ((round = 1; round <= rounds; round++)); do
    began=$EPOCHREALTIME
    found=$(swarmctl service logs --raw -i --grep "$pattern" web | wc -l)
    searched=$EPOCHREALTIME
    LC_ALL=C grep -raciE "$pattern" "$logs" >"$work/counts"
    awk -v began="$began" -v searched="$searched" -v ended="$EPOCHREALTIME" -v what="$pattern: $found lines" \
      'BEGIN { printf "%s in %.2f s; grep %.2f s\n", what, searched - began, ended - searched }'
  done
done
