"""Lets the synchronous replica copy the log that only another replica has received, before it takes over.

Otherwise the other replica would be ahead of the new primary, and would need a rewind. With three members, no further replica is left,
so commits would wait for that rewind.
"""

import concurrent.futures
import hashlib
import logging
import os
import subprocess
import time

import files
import settings
from database import SEGMENT_BYTES

QUERY_SECONDS = 4
COPY_SECONDS = 5
POSITION = "SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'"


def before_failover():
    from patroni.ha import Ha

    original = Ha.process_unhealthy_cluster

    def process_unhealthy_cluster(ha):
        if not should_catch_up(ha):
            return original(ha)
        try:
            catch_up(ha.state_handler, ha.cluster.members)
        except Exception:  # the failover is safe without it
            logging.exception("This member could not copy the log of the other replicas")

        # The election must not rest on what was read before the wait.
        ha.state_handler.reset_cluster_info_state(None)
        ha.load_cluster_from_dcs()
        return original(ha) if ha.cluster.is_unlocked() else "another member has become the primary"

    Ha.process_unhealthy_cluster = process_unhealthy_cluster


def should_catch_up(ha):
    postgres = ha.state_handler
    is_automatic = not ha.is_paused() and not ha.cluster.failover
    is_synchronous = postgres.name in ha.cluster.sync.members and not postgres.is_starting() and not postgres.is_leader()
    return is_automatic and is_synchronous and not files.is_disk_full()


def catch_up(postgres, members):
    if not postgres.received_location():
        return  # it is still replaying its own files after a restart, so the end of its log is unknown
    own = read_position(postgres)
    query = f"{POSITION} WHERE pg_is_in_recovery() AND {has_same_log(postgres.get_replica_timeline(), own)}"
    others = {member.name: member for member in members if member.name != postgres.name and member.conn_url}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        positions = dict(zip(others, pool.map(lambda member: ask_position(member, query), others.values())))
    furthest = max(positions, key=positions.get, default=None)
    if furthest and positions[furthest] > own:
        copy_log(postgres, others[furthest], positions[furthest])


def read_position(postgres):
    return int(postgres.query(POSITION).fetchone()[0])


def has_same_log(timeline, end):
    """An SQL condition: the last segment before a position has the same bytes as here.

    Streaming overwrites that segment from its start. A timeline's number does not prove it: after a forced failover, an abandoned
    branch can have the same one.
    """
    start = (end - 1) // SEGMENT_BYTES * SEGMENT_BYTES
    path = f"pg_wal/{timeline:08X}{start >> 32:08X}{start % (1 << 32) // SEGMENT_BYTES:08X}"
    digest = hashlib.sha256((settings.DATA / path).read_bytes()[:end - start]).hexdigest()
    return f"encode(sha256(pg_read_binary_file('{path}', 0, {end - start}, true)), 'hex') = '{digest}'"


def ask_position(member, query):
    """It is 0 if the query has no result. A process can be ended at a timeout, unlike a query to a server that is frozen."""
    command = ["psql", "-XAtc", query, "--host", member.conn_kwargs()["host"], "--username", "rewinder", "postgres"]
    environment = {**os.environ, "PGPASSWORD": settings.PASSWORDS["rewinder"]}
    try:
        printed = subprocess.run(command, env=environment, stdout=subprocess.PIPE, timeout=QUERY_SECONDS, check=True).stdout
    except subprocess.SubprocessError as error:
        logging.warning("%s has not told its position: %s", member.name, error)
        return 0
    return int(printed.strip() or 0)


def copy_log(postgres, source, position):
    from patroni.dcs import RemoteMember

    logging.info("%s has received more of the log, so this member copies it before it takes over", source.name)
    postgres.follow(RemoteMember(source.name, {"conn_url": source.conn_url, "no_replication_slot": True}), do_reload=True)
    deadline = time.monotonic() + COPY_SECONDS
    while read_position(postgres) < position:
        if time.monotonic() > deadline:
            logging.warning("The log has not arrived within %d s, so %s may need a rewind", COPY_SECONDS, source.name)
            return
        time.sleep(0.1)
