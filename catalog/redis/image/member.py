"""Runs one member: Redis and Sentinel. It serves the health checks, and hands over the primary's role when it is stopped."""

import functools
import http.client
import http.server
import json
import logging
import os
import shutil
import signal
import sys
import threading
import time

import redis

import servers
from servers import GROUP, NAME

HANDOVER_SECONDS = 30
MAX_SILENCE_SECONDS = 15  # a primary pings its replicas every 10
MIN_FREE_BYTES = 32 << 20

is_stopping = threading.Event()


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s: %(message)s")
    threading.Thread(target=Server(("", 8009), Handler).serve_forever, daemon=True).start()

    while (primary := choose_primary()) is None:
        time.sleep(1)
    signal.signal(signal.SIGTERM, lambda *_: is_stopping.set())
    sentinel = servers.SentinelProcess(*primary)
    server = servers.start_redis(primary[1])
    has_data = False
    while not is_stopping.wait(0.5):
        sentinel.replace_if_stuck()
        has_data = has_data or try_to_allow_promotion()
        if sentinel.process.poll() is not None or server.poll() is not None:
            sys.exit("Redis or Sentinel has exited")

    try:
        hand_over()
    except redis.RedisError as error:
        logging.warning("The handover has failed: %s", error)
    sentinel.process.kill()
    server.terminate()
    server.wait()


def choose_primary():
    """The epoch and the name of the latest primary; None while this member must wait.

    An empty member never starts as the primary of members that have data, because they would copy it.
    """
    own = servers.recorded_primary()
    responses = ask_peers()
    known = [tuple(primary) for primary in [own, *responses] if primary]
    if not known:
        is_first_of_new_cluster = NAME == servers.MEMBERS[0] and len(responses) == len(servers.PEERS)
        return (0, NAME) if is_first_of_new_cluster else None
    latest = max(known)
    return None if own is None and latest[1] == NAME else latest


def ask_peers():
    responses = []
    for peer in servers.PEERS:
        connection = http.client.HTTPConnection(peer, 8009, timeout=2)
        try:
            connection.request("GET", "/recorded")
            responses.append(json.load(connection.getresponse()))
        except (OSError, http.client.HTTPException) as error:
            log_once(f"{peer} does not respond: {error}")
        finally:
            connection.close()
    return responses


def try_to_allow_promotion():
    try:
        is_healthy, text = check()
        if is_healthy:
            servers.allow_promotion()
    except redis.RedisError as error:
        is_healthy, text = False, f"Redis is not ready: {error}"
    log_once(text)
    return is_healthy


@functools.cache
def log_once(text):
    logging.info("%s: %s", NAME, text)


def is_primary():
    return servers.local.info("replication")["role"] == "master" and servers.named_primary() == NAME


def takes_writes():
    return is_primary() and servers.local.info("replication").get("min_slaves_good_slaves", 0) > 0


def check():
    """Returns whether the member is healthy, and why."""
    replication = servers.local.info("replication")
    try:
        servers.sentinel.ping()
    except redis.RedisError as error:
        return False, f"Sentinel, which a failover needs, does not respond: {error}"
    if replication["role"] != "master":
        primary = replication["master_host"]
        if replication["master_link_status"] == "up" and replication["master_last_io_seconds_ago"] <= MAX_SILENCE_SECONDS:
            return True, f"this member is a replica of {primary}"
        command = f"swarmctl exec {os.environ['TASK']} python3 /app/take_over.py"
        return False, f"this member has no link to the primary {primary}. Only if that is lost for good, run: {command}"
    return takes_writes(), f"this member is a primary, with {replication.get('min_slaves_good_slaves', 0)} replicas"


def find_disk_problem():
    if shutil.disk_usage("/data").free < MIN_FREE_BYTES:
        return "the disk of this member's volume is full, so free some space"
    if servers.local.info("persistence")["aof_last_write_status"] != "ok":
        return "Redis cannot write its append-only file"
    return None


def hand_over():
    """Refuses writes until the replicas have all earlier ones, so that the switchover loses none."""
    servers.local.config_set("replica-priority", 0)
    deadline = time.monotonic() + HANDOVER_SECONDS
    while is_primary() and time.monotonic() < deadline:
        servers.local.config_set("min-replicas-to-write", len(servers.MEMBERS))
        written = servers.local.info("replication")["master_repl_offset"]
        time.sleep(1.2)  # replicas report their offsets once per second
        replication = servers.local.info("replication")
        offsets = [replication[f"slave{number}"]["offset"] for number in range(replication["connected_slaves"])]
        if not offsets:
            return
        # Sentinel may choose any replica. One that stays behind is probably down, and Sentinel prefers the others.
        has_waited_long = time.monotonic() > deadline - HANDOVER_SECONDS / 2
        if (max(offsets) if has_waited_long else min(offsets)) >= written:
            request_failover()

    # Sentinel tells the others every two seconds.
    while servers.local.info("replication").get("connected_slaves") and time.monotonic() < deadline:
        time.sleep(0.5)
    time.sleep(2.5)


def request_failover():
    try:
        servers.sentinel.execute_command("SENTINEL", "FAILOVER", GROUP)
    except redis.ResponseError as error:
        logging.info("Sentinel starts no failover now: %s", error)


class Server(http.server.ThreadingHTTPServer):
    def handle_error(self, request, client_address):
        # A health check that has timed out closes its connection.
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    wbufsize = -1  # HAProxy resets the connection once it has the status, so the response is one write

    def do_GET(self):
        try:
            is_good, text = self.evaluate()
        except redis.RedisError as error:
            is_good, text = False, f"Redis is not ready; a new member waits for the others, and for a primary: {error}"
        self.send_response(200 if is_good else 503)
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())

    def evaluate(self):
        if self.path == "/recorded":
            return True, json.dumps(servers.recorded_primary())
        if self.path == "/primary":
            # Clients must also reach a primary that is not healthy.
            return (True, "this is the primary") if takes_writes() else (False, "this is no primary with a replica")
        if problem := find_disk_problem():
            log_once(problem)
            return False, problem
        return check()

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    main()
