"""Gives up the roles of primary and synchronous replica before a member stops, so that commits pause only briefly.

If no other member stays, the primary waits for member-1: that is the one that remains when the number of members is lowered.
"""

import contextlib
import http.client
import logging
import signal
import time

import patroni_api
import settings

TIMEOUT_SECONDS = 45
FIRST = "member-1"
ANNOUNCEMENT_SECONDS = 3  # longer than a cycle of Patroni


def hand_over(patroni):
    if settings.NAME == FIRST and settings.MEMBERS > 1:
        time.sleep(ANNOUNCEMENT_SECONDS)  # until it can see whether the others are stopping too
    published = None
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        try:
            others = patroni_api.members()
            own = others.pop(settings.NAME, None)
            tags = {"leaving": True, "nosync": settings.NAME != FIRST or any(map(is_staying, others.values()))}
            if tags != published:
                settings.write_config(tags)
                patroni.send_signal(signal.SIGHUP)
                published = tags
            if own is None or (is_leaving(own) and step(own["role"], others)):
                return
        except OSError as error:
            logging.warning("The handover has failed, and is tried again: %s", error)
        time.sleep(0.5)
    logging.warning("No member has taken over within %d s", TIMEOUT_SECONDS)


def step(role, others):
    """Returns whether the member may stop. Others may be stopping too, so its role can change between two steps."""
    staying = {name: member["role"] for name, member in others.items() if is_staying(member)}
    if not staying and settings.NAME == FIRST:
        return role == "leader" or not others
    successors = staying or {name: member["role"] for name, member in others.items() if name == FIRST}

    # The primary may be switching over to this member. If it then stopped, no other one could take over.
    if role == "sync_standby":
        return "replica" not in successors.values()
    if role != "leader":
        return True

    for name, its_role in successors.items():
        if its_role == "sync_standby":
            switch_over(name)
    return False


def switch_over(name):
    logging.info("Switching over to %s", name)
    patroni_api.call("POST", "/switchover", {"leader": settings.NAME, "candidate": name}, timeout=TIMEOUT_SECONDS)


def find_healthy_successor():
    """The synchronous replica, if this member is the primary and that one passes its health check."""
    members = patroni_api.members()
    if members.get(settings.NAME, {}).get("role") != "leader":
        return None
    return next((name for name, member in members.items() if member["role"] == "sync_standby" and is_healthy(member)), None)


def is_healthy(member):
    with contextlib.closing(http.client.HTTPConnection(member["host"], 8009, timeout=2)) as connection:
        connection.request("GET", "/health")
        return connection.getresponse().status == 200


def is_staying(member):
    return member["state"] == "running" and not is_leaving(member)


def is_leaving(member):
    return member.get("tags", {}).get("leaving", False)
