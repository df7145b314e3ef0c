"""Chooses the primary of a new or restored database, or after a restore of Skep's cluster.

Patroni would let the first member win, even an empty one. Here all members must take part, and the one with the latest data wins. Its
name goes into Patroni's znode "sync", which allows no other member to become the primary.
"""

import contextlib
import json
import logging
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoNodeError
from kazoo.handlers.threading import KazooTimeoutError

import choice
import files
import settings
from run_patroni import LOGIN

CLUSTER = f"{settings.NAMESPACE}/{settings.SCOPE}"
CANDIDATES = f"{settings.NAMESPACE}/candidates"
PERSISTENT_KEYS = {"config", "failover", "history", "initialize", "status", "sync"}  # of Patroni


def wait_until_chosen(report):
    """Returns the choice when Patroni may start. It calls report with what it waits for."""
    while True:
        try:
            with connect() as client:
                return take_part(client, report)
        except (KazooException, KazooTimeoutError) as error:
            report(f"waiting for the coordination service, which a manager must run with --coordination: {error!r}")
            time.sleep(1)


@contextlib.contextmanager
def connect():
    client = KazooClient(settings.COORDINATION, timeout=10, **LOGIN)
    try:
        client.start(timeout=10)
        yield client
    finally:
        client.stop()
        client.close()


def take_part(client, report):
    if choice.read(client) is None:
        own = {"history": files.history(), "position": files.position(), "members": files.last_member_count()}
        # This fails until the session of an earlier task of this member has expired.
        client.create(f"{CANDIDATES}/{settings.NAME}", json.dumps(own).encode(), ephemeral=True, makepath=True)

    while choice.read(client) is None:
        candidates = read_candidates(client)
        if settings.NAME not in candidates:
            raise NoNodeError("the session has expired")
        needed = count_needed(client, candidates)
        if len(candidates) < needed:
            report(describe_wait(candidates, needed))
        elif latest(candidates) == settings.NAME:
            become_first(client, candidates)
        time.sleep(0.5)

    made = choice.read(client)
    while files.exist() and not made.includes_own_files() and not client.exists(f"{CLUSTER}/leader"):
        report("waiting for a primary: this member's files are of another restore than the others'. If the service was rolled back, "
               "deploy the stack again")
        time.sleep(1)
    return made


def count_needed(client, candidates):
    """A restore of the cluster also takes MEMBERS back, and members that were added since may have the last commits."""
    has_restored_znodes = client.exists(f"{CLUSTER}/sync")
    return max(settings.MEMBERS, candidates[latest(candidates)]["members"]) if has_restored_znodes else settings.MEMBERS


def describe_wait(candidates, needed):
    text = f"waiting for all {needed} members, to find the one with the latest data; {len(candidates)} are there"
    if needed > settings.MEMBERS:
        text += f". Add the others again with swarmctl catalog upgrade STACK --no-backup --set MEMBERS={needed}"
    if latest(candidates) == settings.NAME and files.exist():
        text += (". Only if the others are lost for good, give up the commits that only they have: "
                 f"swarmctl exec {settings.TASK} python3 /app/take_over.py")
    return text


def latest(candidates):
    """The timelines of a history that was abandoned may have higher numbers than those of the present one."""
    def rank(name):
        timeline, end = candidates[name]["position"]
        began = files.History(*candidates[name]["history"]).began_ms
        return timeline > 0, began, timeline, end

    return max(sorted(candidates), key=rank)


def read_candidates(client):
    candidates = {}
    for name in client.get_children(CANDIDATES):
        try:
            candidates[name] = json.loads(client.get(f"{CANDIDATES}/{name}")[0])
        except NoNodeError:
            logging.info("%s has left", name)
    return candidates


def become_first(client, candidates):
    if not files.exist():
        logging.info("No member has data, so this one creates the database")
        files.create()
    earlier = files.saved_configuration() or settings.INITIAL
    configuration = {**earlier, **settings.MANAGED, "synchronous_mode_strict": settings.IS_STRICT}
    client.ensure_path(CLUSTER)

    # Files of another history cannot be rewound to this one.
    own = candidates[settings.NAME]["history"]
    compared = {name: own for name, candidate in candidates.items() if candidate["history"] == own}

    # If this member's session has expired, the others may have chosen again.
    transaction = client.transaction()
    transaction.check(f"{CANDIDATES}/{settings.NAME}", 0)
    transaction.create(choice.path(client), json.dumps(compared).encode())
    for restored in PERSISTENT_KEYS.intersection(client.get_children(CLUSTER)):
        transaction.delete(f"{CLUSTER}/{restored}")
    transaction.create(f"{CLUSTER}/config", json.dumps(configuration).encode())
    transaction.create(f"{CLUSTER}/sync", json.dumps({"leader": settings.NAME, "sync_standby": None}).encode())
    for result in transaction.commit():
        if isinstance(result, KazooException):
            raise result
