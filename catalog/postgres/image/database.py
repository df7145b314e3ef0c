"""Looks after this member's running PostgreSQL, and judges its health."""

import contextlib
import logging
import time
import typing

import psycopg2

import patroni_api
import settings

WRITE_SECONDS = 5
ELECTION_SECONDS = 15  # longer than Patroni needs to promote a member
SEGMENT_BYTES = 16 << 20
MAX_LAG_BYTES = 4 * SEGMENT_BYTES
NO_PRIMARY = "there is no primary"
OLDEST_SEGMENT = "SELECT min(substr(name, 9)) FROM pg_ls_dir('pg_wal', true, false) name WHERE name ~ '^[0-9A-F]{24}$'"

# A receiver that hangs, for example in a write to its disk, cannot time out and still says that it is streaming.
LAG = """
    SELECT max(latest_end_lsn - flushed_lsn) FROM pg_stat_wal_receiver
    WHERE status = 'streaming'
    AND (now() - last_msg_receipt_time < nullif(current_setting('wal_receiver_timeout'), '0')::interval) IS NOT FALSE"""

# What pg_rewind calls.
REWIND_FUNCTIONS = (
    "pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text), "
    "pg_read_binary_file(text, bigint, bigint, boolean)")


class State(typing.NamedTuple):
    text: str
    is_healthy: bool = False
    is_running: bool = True
    has_full_disk: bool = False


class Database:
    """It keeps its connection, so clients that take all others do not make the member unhealthy."""

    def __init__(self):
        self._connection = None
        self._is_configured = False
        self._is_strict = False
        self._written_at = 0
        self._leaderless_since = time.monotonic()

    def check(self):
        state = self._check()
        if state.text != NO_PRIMARY:
            self._leaderless_since = time.monotonic()
        if time.monotonic() - self._leaderless_since < ELECTION_SECONDS:
            return state
        return state._replace(
            text=f"{NO_PRIMARY}, and only the last one or its synchronous replica takes over. Only if both are lost for good, "
            f"give up their last commits: swarmctl exec {settings.TASK} patronictl failover --force --candidate {settings.NAME}")

    def _check(self):
        try:
            if self._connection is None or self._connection.closed:
                self._connection = connect(host="/tmp", user="postgres")
            with self._connection.cursor() as sql:
                if one(sql, "SELECT pg_is_in_recovery()"):
                    self._is_configured = False
                    return check_replica(sql)
                return self._check_primary(sql)
        except (psycopg2.Error, OSError) as error:
            is_connected = self._connection is not None and not self._connection.closed
            return State(f"PostgreSQL is not ready: {str(error).strip().splitlines()[0]}", is_running=is_connected)

    def _check_primary(self, sql):
        if not self._is_configured:
            configure_primary(sql)
            self._is_strict = patroni_api.get("/config").get("synchronous_mode_strict", False)
            self._is_configured = True

        # A primary whose disk hangs still answers queries.
        if time.monotonic() - self._written_at > WRITE_SECONDS:
            sql.execute("SELECT pg_logical_emit_message(true, 'health check', '')")
            self._written_at = time.monotonic()

        # When members are added, commits must not wait for their first copy.
        has_replica = one(sql, "SELECT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')")
        is_strict = settings.IS_STRICT and (self._is_strict or has_replica)
        if is_strict != self._is_strict:
            patroni_api.call("PATCH", "/config", {"synchronous_mode_strict": is_strict})
            self._is_strict = is_strict
        if not has_replica and one(sql, "SHOW synchronous_standby_names"):
            # In strict mode that is intended, and the other members' checks report it.
            return State("the primary has no synchronous replica, so commits wait", is_healthy=is_strict)
        return State("this is the primary", is_healthy=True)


def connect(**target):
    # Its commits wait for no replica: replicas may be unable to connect before it has set their password.
    connection = psycopg2.connect(
        dbname="postgres", connect_timeout=3, application_name="health check", options="-c synchronous_commit=local", **target)
    connection.autocommit = True
    return connection


def one(sql, query, *parameters):
    sql.execute(query, parameters or None)
    return sql.fetchone()[0]


def configure_primary(sql):
    """Applies this task's secrets and settings, which may be newer than the data."""
    sql.execute("SET log_statement = none")
    for role, password in settings.PASSWORDS.items():
        if not one(sql, "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = %s)", role):
            sql.execute(f"CREATE ROLE {role}")
        sql.execute(f"ALTER ROLE {role} LOGIN PASSWORD %s", [password])
    sql.execute(f"GRANT EXECUTE ON FUNCTION {REWIND_FUNCTIONS} TO rewinder")
    patroni_api.call("PATCH", "/config", settings.MANAGED)


def check_replica(sql):
    lag = one(sql, LAG)
    if lag is None:
        return repair_replica(sql)
    if lag > MAX_LAG_BYTES:
        return State("this replica is catching up")
    return State("this is a replica", is_healthy=True)


def repair_replica(sql):
    """After a long absence, the primary has deleted the log that this replica needs. Patroni would let it wait forever."""
    leader = patroni_api.leader()
    if leader and leader["name"] == settings.NAME:
        return State("this member is becoming the primary")
    if leader is None:
        return State(NO_PRIMARY)
    with contextlib.closing(connect(host=leader["host"], user="rewinder", password=settings.PASSWORDS["rewinder"])) as remote:
        oldest = one(remote.cursor(), OLDEST_SEGMENT)
    available_from = (int(oldest[:8], 16) << 32) + int(oldest[8:], 16) * SEGMENT_BYTES

    # The replica asks for the log only when it has replayed all that it has.
    received = one(sql, "SELECT pg_last_wal_receive_lsn() - '0/0'")
    if received is not None and received < available_from:
        logging.warning("%s no longer has the log that this replica needs, so it copies the database again", leader["name"])
        patroni_api.call("POST", "/reinitialize", {})
    return State(f"this replica does not receive the log from {leader['name']}")
