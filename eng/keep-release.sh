#!/usr/bin/env bash
# eng/keep-release.sh BINARIES VERSION: has the swarmd and swarmctl of a release, in the directory BINARIES, write what its users
# store: a state directory, backups of the cluster and of a volume, sketches. What_earlier_releases_stored opens them
# with today's build. It needs root and the Debian packages docker.io, busybox-static, kcat and python3-confluent-kafka.
# The pipeline's task runs as a user of its own, who must be able to read BINARIES.
set -euo pipefail

# In namespaces of its own, the fixed ports are free, and nothing reaches a registry or the machine's Docker.
if [ -z "${SKEP_IN_NAMESPACES:-}" ]; then
  SKEP_IN_NAMESPACES=1 exec unshare --net --mount "$BASH" "$0" "$@"
fi
mount -t tmpfs tmpfs /run
ip link set lo up

programs=$(realpath "$1") kept=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")/tests/Skep.Acceptance/Released/$2
work=$(mktemp -d /tmp/skep-release.XXXXXX)
export PATH="$programs:$PATH" SWARM_SOCKET=$work/swarm.sock SWARM_STREAMS=127.0.0.1:14292 SWARM_NO_RESOLVE_IMAGE=1
export DOCKER_HOST=unix://$work/docker.sock
mkdir -p "$kept"

dockerd --host "$DOCKER_HOST" --data-root "$work/docker" --bridge none --iptables=false >"$work/docker.log" 2>&1 &
engine=$!
swarmd -d "$work/state" --hostname node-1 --listen-control-api "$SWARM_SOCKET" --listen-remote-api 127.0.0.1:14242 \
  --coordination 127.0.0.1:14281 --streams "$SWARM_STREAMS" --streams-peers 127.0.0.1:14243 \
  --router-https 127.0.0.1:14443 --data-path-addr none --engine-addr "$DOCKER_HOST" >"$work/log" 2>&1 &
daemon=$! consumer=

clean_up() {
  [ $? = 0 ] || tail "$work/log" "$work/docker.log" >&2
  kill -9 $daemon $consumer 2>/dev/null || true
  kill $engine && wait $engine || true
  umount "$work/docker" "$work/state/worker/files" 2>/dev/null || true
  rm -rf "$work"
}
trap clean_up EXIT

# Repeats a command until its output matches a pattern.
until_matches() {
  local pattern=$1; shift
  for _ in $(seq 200); do [[ ! $("$@" 2>/dev/null) =~ $pattern ]] || return 0; sleep 0.3; done
  echo "'$*' never printed $pattern" >&2
  exit 1
}

# Writes numbered records that compress well, in one batch: produce TOPIC FIRST LAST [FLAG...]
produce() { seq -f 'record %g, record, record, record' "$2" "$3" | kcat -b "$SWARM_STREAMS" -P -t "$1" -p 0 -X linger.ms=200 "${@:4}"; }

until_matches default swarmctl cluster ls

swarmctl service create --name web --image redis:3.0.5 --replicas 0 --label tier=front
echo listen=1 | swarmctl config create settings
echo honey | swarmctl secret create password
swarmctl network create --name back
coordination=(--server 127.0.0.1:14281)
swarmctl coordination create "${coordination[@]}" /app "one"
swarmctl coordination create "${coordination[@]}" /app/leaf "two"
swarmctl coordination set "${coordination[@]}" /app "three"

echo "correct horse" >"$kept/passphrase"
swarmctl role set team-a --weight 2 --limit-cpu 8 --limit-memory 32g
swarmctl user add --password-file "$kept/passphrase" admin
swarmctl user add --password-file "$kept/passphrase" billing
swarmctl user role billing operator
swarmctl streams allow admin administer '*'
swarmctl streams allow billing read orders --group billing
swarmctl token create ci --user billing --expires 3650d >"$kept/token"
# The test listens at this address. Here nobody does, and nothing causes an alert.
swarmctl alert add ops http://127.0.46.1:14280/ >"$kept/webhook-secret"
swarmctl service create --name nightly --runtime process --command /bin/true \
  --schedule '0 3 * * *' --time-zone Europe/Berlin
swarmctl service run nightly
until_matches COMPLETE swarmctl task ls --all

# A stack with two deployments. Its image is a single file, and the program comes from the machine.
until_matches Server docker version
echo "from the image" >"$work/page"
tar -C "$work" -c page | docker import - wiki:1
swarmctl image push wiki:1
echo "from the secret" >"$kept/key.txt"
cat >"$kept/compose.yaml" <<'END'
name: wiki
services:
  store:
    image: wiki:1
    entrypoint: [/busybox, sleep, "1000"]
    stop_signal: SIGKILL
    network_mode: host
    secrets: [key]
    volumes: ["files:/files", "/bin/busybox:/busybox:ro"]
    deploy: { replicas: "${REPLICAS:-0}", update_config: { monitor: 500ms } }
  web:
    image: wiki:1
    environment: { EDITION: "${EDITION:-2}" }
    labels: { skep.route: "wiki.localhost:80" }
    deploy: { replicas: 0 }
secrets:
  key: { file: ./key.txt }
volumes:
  files:
END
REPLICAS=1 EDITION=1 swarmctl stack deploy -c "$kept/compose.yaml"
swarmctl exec wiki_store /busybox sh -c 'echo "from the volume" >/files/note'
swarmctl volume backup wiki_files --force --passphrase-file "$kept/passphrase" --output "$kept/volume-backup"
swarmctl stack deploy -c "$kept/compose.yaml"
until_matches 'BEGIN CERTIFICATE' swarmctl route ca
swarmctl route ca >"$kept/route-ca.crt"

# A segment for each codec. No record may expire: the test reads them years later.
until_matches orders swarmctl streams create orders --config retention.ms=-1 --config segment.ms=1000
first=1
for codec in none gzip snappy lz4 zstd; do
  produce orders $first $((first + 19)) -z $codec
  first=$((first + 20))
  sleep 1.5
done

# Its member is still there when the broker is killed, so the group does not expire either.
swarmctl streams reset billing --topic orders --to 30
kcat -b "$SWARM_STREAMS" -G billing -q -X enable.auto.commit=false -X enable.auto.offset.store=false orders >/dev/null 2>&1 &
consumer=$!
until_matches 'billing +Stable' swarmctl streams groups

# The last record closes the first segment, which is then compacted.
swarmctl streams create prices --config cleanup.policy=compact --config segment.ms=1000
printf '%s\n' honey:1 wax:2 honey:3 | swarmctl streams produce prices --key-separator :
sleep 1.5
echo pollen:4 | swarmctl streams produce prices --key-separator :
until_matches '^wax:2' swarmctl streams consume prices --key-separator :

swarmctl streams create payments --config retention.ms=-1
/usr/bin/python3 - <<'END'
import os
from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": os.environ["SWARM_STREAMS"], "transactional.id": "till"})
producer.init_transactions(60)
for value in ["committed 1", "aborted", "committed 2"]:
    producer.begin_transaction()
    producer.produce("payments", value)
    producer.flush(60)
    if value == "aborted":
        producer.abort_transaction(60)
    else:
        producer.commit_transaction(60)
END

swarmctl streams create visits --partitions 2 --config retention.ms=-1
swarmctl streams create visitors --config retention.ms=-1
printf '{"user":{"id":"%s"},"status":200}\n' ant bee bee | swarmctl streams produce visits
printf '%s\n' 'name = visitors' 'source = visits' 'filter = status < 500' 'field = user.id' 'sketch = distinct' 'window = 1s' \
  'grace = 1s' 'target = visitors' | swarmctl pipeline create --user admin --password-file "$kept/passphrase" -
until_matches '"distinct":2' swarmctl streams consume visitors
# A task would outlive the daemon, and leave its process id in the state directory.
swarmctl service scale pipeline-visitors=0
until_matches '^$' swarmctl task ls --quiet

swarmctl streams create journaled --config retention.ms=-1
produce journaled 1 10
segment=$(grep -l "record 1," "$work"/state/streams/*.log | xargs ls -t | sed -n 1p)
synced=$(stat -c %s "$segment")
produce journaled 11 20
kill -STOP $consumer # it has no ACLs, and would exit
swarmctl streams access closed
swarmctl cluster backup --force --passphrase-file "$kept/passphrase" "$kept/backup"

# Killed, as power cuts do it: the log ends with what was written last, and a segment lacks records that only the journal has.
kill -9 $daemon $consumer; wait $daemon $consumer 2>/dev/null || true
[ "$(stat -c %s "$segment")" -gt "$synced" ]
truncate -s "$synced" "$segment"
for journal in "$work"/state/streams/journal-*; do fallocate --dig-holes "$journal"; done
tar -C "$work" --sparse --exclude='*.sock' -czf "$kept/state.tar.gz" state

printf '%s\n' ant bee bee wasp wasp wasp >"$work/keys"
swarmctl sketch bloom --keys 100 -o "$kept/bloom" "$work/keys"
swarmctl sketch freq --epsilon 0.01 -o "$kept/freq" "$work/keys"
swarmctl sketch top --epsilon 0.01 -o "$kept/top" "$work/keys"
swarmctl sketch distinct -o "$kept/distinct" "$work/keys"
swarmctl sketch distinct --redis -o "$kept/distinct.redis" "$work/keys"
