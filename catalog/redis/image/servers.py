"""The two servers of a member, Redis and Sentinel: their configuration, and connections to them."""

import hashlib
import logging
import os
import pathlib
import re
import socket
import subprocess
import sys

import redis

NAME = socket.gethostname()
MEMBERS = ["member-1", "member-2", "member-3"]
PEERS = [member for member in MEMBERS if member != NAME]
GROUP = "primary"
MAX_MISSED_PINGS = 3

PASSWORD = pathlib.Path("/run/secrets/password").read_text().rstrip("\n")
KEY = pathlib.Path("/run/secrets/cluster-key").read_text().rstrip("\n")

# Sentinel records each failover here.
SENTINEL_FILE = pathlib.Path("/data/sentinel.conf")

local = redis.Redis(username="cluster", password=KEY, socket_timeout=2, decode_responses=True)
sentinel = redis.Redis(port=26379, password=KEY, socket_timeout=2, decode_responses=True)


class SentinelProcess:
    """All its state is in its file, so one that cannot fail over is replaced without disturbing Redis."""

    def __init__(self, epoch, primary):
        self.process = start_sentinel(epoch, primary)
        self._missed_pings = 0

    def replace_if_stuck(self):
        is_tilted = False
        try:
            is_tilted = sentinel.info("sentinel")["sentinel_tilt"] == 1
            self._missed_pings = 0
        except redis.TimeoutError:
            self._missed_pings += 1
        except redis.ConnectionError:
            return  # it is starting, or has exited
        if self._missed_pings >= MAX_MISSED_PINGS:
            self._replace("Sentinel hangs")
        elif is_tilted:
            # After a pause, Sentinel distrusts its timers, and reports no primary as down for 30 s. A new one has new timers.
            self._replace("Sentinel is in TILT mode after a pause")

    def _replace(self, reason):
        logging.warning("%s, so it is restarted", reason)
        self.process.kill()
        self.process.wait()
        self.process = start_sentinel(*recorded_primary())
        self._missed_pings = 0


def named_primary():
    """The primary according to this member's Sentinel. Clients must reach it also while that does not respond."""
    try:
        return sentinel.execute_command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", GROUP)[0]
    except (redis.TimeoutError, redis.ConnectionError):
        return recorded(f"monitor {GROUP}")


def allow_promotion():
    local.config_set("replica-priority", 100)


def recorded(setting, default=None):
    text = SENTINEL_FILE.read_text() if SENTINEL_FILE.exists() else ""
    match = re.search(rf"^sentinel {setting} (\S+)", text, re.MULTILINE)
    return match.group(1) if match else default


def recorded_primary():
    """The epoch and the name of the primary that this member knows; None for a member that has never started."""
    name = recorded(f"monitor {GROUP}")
    return None if name is None else (int(recorded(f"config-epoch {GROUP}", 0)), name)


def start_sentinel(epoch, primary):
    """The file is written again at each start, because a restore gives all members that of one."""
    lines = [
        f"requirepass {KEY}",
        f"sentinel myid {id_of(NAME)}",
        "sentinel resolve-hostnames yes",
        "sentinel announce-hostnames yes",
        f"sentinel announce-ip {NAME}",
        f"sentinel current-epoch {max(epoch, int(recorded('current-epoch', 0)))}",
        f"sentinel monitor {GROUP} {primary} 6379 2",
        f"sentinel config-epoch {GROUP} {epoch}",
        f"sentinel leader-epoch {GROUP} {recorded(f'leader-epoch {GROUP}', 0)}",
        f"sentinel auth-user {GROUP} cluster",
        f"sentinel auth-pass {GROUP} {KEY}",
        f"sentinel down-after-milliseconds {GROUP} 5000",
        f"sentinel failover-timeout {GROUP} 8000",
        *(f"sentinel known-sentinel {GROUP} {peer} 26379 {id_of(peer)}" for peer in PEERS),
        *(f"sentinel known-replica {GROUP} {member} 6379" for member in MEMBERS if member != primary),
    ]
    return start(SENTINEL_FILE, lines, "--sentinel")


def start_redis(primary):
    lines = [
        "dir /data",
        "appendonly yes",
        'save ""',
        f"requirepass {PASSWORD}",
        f"user cluster on >{KEY} ~* &* +@all",
        "masteruser cluster",
        f"masterauth {KEY}",
        f"maxmemory {os.environ['MAXMEMORY_MB']}mb",
        f"maxmemory-policy {os.environ['MAXMEMORY_POLICY']}",
        f"replica-announce-ip {NAME}",
        # Sentinel would promote even an empty replica. This is raised once it has the primary's data.
        "replica-priority 0",
        "repl-backlog-size 32mb",
        "repl-diskless-sync-delay 0",
        # A primary that is cut off stops taking writes about when the others replace it.
        "min-replicas-to-write 1",
        "min-replicas-max-lag 4",
    ]
    if primary != NAME:
        lines.append(f"replicaof {primary} 6379")
    return start(pathlib.Path("/tmp/redis.conf"), lines)


def start(path, lines, *flags):
    draft = path.with_suffix(".new")
    try:
        with draft.open("w") as file:
            file.writelines(f"{line}\n" for line in lines)
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        sys.exit(f"Cannot write {path}: {error.strerror}")
    draft.replace(path)
    return subprocess.Popen(["redis-server", path, *flags])


def id_of(member):
    """The same for a member's replacement, so that the others do not count it as one more."""
    return hashlib.sha1(member.encode()).hexdigest()
