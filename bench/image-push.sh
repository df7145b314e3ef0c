#!/usr/bin/env bash
# bench/image-push.sh [ROUNDS]: a push after a change in one small layer on a base of 100 MB, to one manager and to docker-registry in
# turns. Needs root, docker.io, docker-registry, and the programs in $SKEP_BIN or bin/. It runs in namespaces that end with it.
set -euo pipefail
if [ $$ != 1 ]; then
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    unshare --net --pid --mount-proc --kill-child bash "$0" "${1:-7}" "$work"
    exit
fi
PATH=$(realpath "${SKEP_BIN:-$(dirname "$0")/../bin}"):$PATH:/usr/sbin
cd "$2"
export DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$PWD SWARM_SOCKET=/run/swarmd.sock
trap 'tail ./*.log >&2' ERR
mount -t tmpfs tmpfs /run
ip link set lo up

await() { for _ in {1..120}; do "$@" &>>commands.log && return; sleep 0.5; done; return 1; }
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $PWD/registry}}, http: {addr: '127.0.0.1:5000'}}" >registry.yml
docker-registry serve registry.yml &>registry.log &
dockerd --data-root "$PWD/engine" --bridge none --iptables=false &>dockerd.log &
swarmd -d state --listen-control-api $SWARM_SOCKET --listen-remote-api 127.0.0.1:4242 --data-path-addr none &>swarmd.log &
await docker info
await swarmctl image ls

mkdir app
head -c 100MB /dev/urandom >base
tar -c base | docker import - base >/dev/null
printf 'FROM base\nCOPY code /\n' >app/Dockerfile

# Round 0 pushes the base, and does not count.
measure() {
    local began=${EPOCHREALTIME//[.,]/}
    "${@:2}" >/dev/null
    ((round == 0)) || echo $(((${EPOCHREALTIME//[.,]/} - began) / 1000)) >>"$1.ms"
}
for ((round = 0; round <= $1; round++)); do
    head -c 100kB /dev/urandom >app/code
    docker build -t app -t 127.0.0.1:5000/app app &>>commands.log
    measure "swarmctl image push" swarmctl image push --quiet app
    measure "docker push" docker push 127.0.0.1:5000/app
    measure "docker save" docker save app
done
for file in *.ms; do
    sort -n "$file" | awk -v what="${file%.ms}" '
        { ms[NR] = $1 } END { printf "%-20s median %d ms, %d to %d\n", what, ms[int((NR + 1) / 2)], ms[1], ms[NR] }'
done
