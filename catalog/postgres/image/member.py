"""Runs one member: Patroni, which runs PostgreSQL. It serves the health checks, and hands over its role when it is stopped."""

import http.server
import logging
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.error

import files
import first_primary
import patroni_api
import settings
from database import Database, State
from handover import find_healthy_successor, hand_over, switch_over

CHECK_SECONDS = 1.5
MAX_STATE_AGE_SECONDS = 15
MAX_MISSED_CYCLES = 3
MAX_FAILED_CHECKS = 30  # longer than a failover
STOP_SECONDS = 120
REMINDER_SECONDS = 10
FAILOVER_SECONDS = 30
DISK_FULL = "the disk of this member's volume is full, so free some space"
ABORT_SECONDS = 10  # for a copy or a rewind

latest = (State("starting", is_running=False), time.monotonic())
logged_at = time.monotonic()
is_stopping = threading.Event()
is_switching_over = threading.Event()
has_failed = threading.Event()


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s: %(message)s")
    logging.getLogger("kazoo").setLevel(logging.ERROR)
    start(http.server.ThreadingHTTPServer(("", 8009), HealthHandler).serve_forever)

    if should_yield():
        report(State(DISK_FULL, is_running=False))
        time.sleep(FAILOVER_SECONDS)
    files.check_version()
    choice = first_primary.wait_until_chosen(lambda text: report(State(text, is_running=False)))
    files.prepare_to_join(choice.history, choice.includes_own_files())
    settings.write_config(tags={})
    signal.signal(signal.SIGTERM, lambda *_: is_stopping.set())
    patroni = subprocess.Popen([sys.executable, "/app/run_patroni.py", "patroni", settings.CONFIG])
    start(check_database)
    start(watch_health)
    start(watch_disk)
    start(watch_patroni)
    start(watch_source)

    while not is_stopping.wait(0.2):
        if patroni.poll() is not None:
            logging.warning("Patroni has exited with code %d", patroni.returncode)
            sys.exit(patroni.returncode)
    is_running = latest[0].is_running
    if is_running:
        hand_over(patroni)
    patroni.terminate()
    try:
        patroni.wait(None if is_running else ABORT_SECONDS)
    except subprocess.TimeoutExpired:
        sys.exit("Patroni has not stopped in time")
    sys.exit(1 if has_failed.is_set() else 0)


def start(function):
    threading.Thread(target=function, daemon=True).start()


def report(state):
    global latest, logged_at
    is_due = not state.is_healthy and time.monotonic() - logged_at > REMINDER_SECONDS
    if is_due or state.text != latest[0].text:
        logging.info("%s: %s", settings.NAME, state.text)
        logged_at = time.monotonic()
    latest = (state, time.monotonic())


def current_state():
    state, checked_at = latest
    if time.monotonic() - checked_at > MAX_STATE_AGE_SECONDS:
        return State(f"no check has completed since this one: {state.text}")
    return state


def should_yield():
    """Patroni would promote a primary with a full disk again after each crash, so it must stay away until another has taken over."""
    return settings.MEMBERS > 1 and files.is_disk_full()


def check_database():
    database = Database()
    while not is_stopping.wait(CHECK_SECONDS):
        state = database.check()
        if state.is_healthy:
            files.mark_as_healthy()
        has_crashed = latest[0].is_running and not state.is_running and not is_switching_over.is_set()
        if has_crashed and should_yield():
            logging.error("PostgreSQL has crashed, and %s", DISK_FULL)
            os._exit(1)
        if files.is_disk_full():
            state = state._replace(text=f"{DISK_FULL}; {state.text}", is_healthy=False, has_full_disk=True)
        report(state)


def watch_health():
    """Ends a member that stays unhealthy. The engine would also end one with a full disk, which serves reads but could not start again."""
    has_been_healthy, failed = False, 0
    while not is_stopping.wait(CHECK_SECONDS):
        state = current_state()
        has_been_healthy = has_been_healthy or state.is_healthy
        failed = 0 if state.is_healthy or state.has_full_disk else failed + 1
        if has_been_healthy and failed >= MAX_FAILED_CHECKS:
            logging.error("This member stays unhealthy, so it ends: %s", state.text)
            has_failed.set()
            is_stopping.set()
            time.sleep(STOP_SECONDS)
            os._exit(1)


def watch_disk():
    """A primary with a full disk refuses most writes, but Patroni sees nothing wrong."""
    while not is_stopping.wait(CHECK_SECONDS):
        try:
            if current_state().has_full_disk and (successor := find_healthy_successor()):
                is_switching_over.set()
                switch_over(successor)
        except OSError as error:
            logging.warning("This member's disk is full, and no switchover has succeeded: %s", error)
        finally:
            is_switching_over.clear()


def watch_patroni():
    """Patroni's session outlives a PostgreSQL that hangs, so no replica would take over. Ending the container ends the session."""
    missed = 0
    while not is_stopping.wait(CHECK_SECONDS):
        missed = missed + 1 if patroni_hangs() else 0
        if missed >= MAX_MISSED_CYCLES and not is_stopping.is_set():
            logging.error("Patroni or PostgreSQL hangs, so this member ends")
            os._exit(1)


def watch_source():
    """A copy or a rewind would wait for hours for a primary that is gone. The next task uses the new one."""
    source = None
    while not is_stopping.wait(CHECK_SECONDS):
        if latest[0].is_running:
            source = None
            continue
        try:
            leader = (patroni_api.leader() or {}).get("name")
        except OSError:
            continue  # Patroni is starting, or watch_patroni ends it
        if source and leader and leader != source:
            logging.warning("The primary has changed from %s to %s while PostgreSQL was down here, so this member ends", source, leader)
            os._exit(0)
        source = source or leader


def patroni_hangs():
    try:
        patroni_api.call("GET", "/liveness", timeout=5)
        return False
    except (urllib.error.HTTPError, TimeoutError):
        return True
    except OSError:
        return False  # it does not listen yet


class HealthHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        state = current_state()
        # Clients must still reach a primary whose disk is full, to read and to delete.
        is_good = state.is_healthy or (self.path == "/readable" and state.has_full_disk and state.is_running)
        self.send_response(200 if is_good else 503)
        self.end_headers()
        self.wfile.write(f"{state.text}\n".encode())

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    main()
