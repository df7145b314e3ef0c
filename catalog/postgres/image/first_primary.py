"""Chooses the primary of a cluster without current znodes: a new one, a restored one, or one whose coordination service was restored.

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

import files
import settings
from cluster_restore import CLUSTER, has_current_znodes, history, proof_of_choice
from run_patroni import LOGIN

CANDIDATES = f"{settings.NAMESPACE}/candidates"


def wait_until_chosen(report):
    """Returns the ID of the cluster's history when Patroni may start. It calls report with what it waits for."""
    while True:
        try:
            with connect() as client:
                take_part(client, report)
                return history(client)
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
    if not has_current_znodes(client):
        files.mark_as_member(history(client))
        # This fails until the session of an earlier task of this member has expired.
        client.create(f"{CANDIDATES}/{settings.NAME}", json.dumps(files.position()).encode(), ephemeral=True, makepath=True)

    while not has_current_znodes(client):
        positions = read_positions(client)
        if settings.NAME not in positions:
            raise NoNodeError("the session has expired")
        if len(positions) < settings.MEMBERS:
            report(describe_wait(positions))
        elif latest(positions) == settings.NAME:
            become_first(client)
        time.sleep(0.5)

    while files.are_of_other_cluster(history(client)) and not client.exists(f"{CLUSTER}/leader"):
        report("waiting for a primary: this member's files are of another restore than its secret. If the service was rolled back, "
               "deploy the stack again")
        time.sleep(1)


def describe_wait(positions):
    text = f"waiting for all {settings.MEMBERS} members, to find the one with the latest data; {len(positions)} are there"
    if latest(positions) != settings.NAME or not files.exist():
        return text
    return (f"{text}. Only if the others are lost for good, give up the commits that only they have: "
            f"swarmctl exec {settings.TASK} python3 /app/take_over.py")


def latest(positions):
    return max(sorted(positions), key=positions.get)


def read_positions(client):
    positions = {}
    for name in client.get_children(CANDIDATES):
        try:
            positions[name] = json.loads(client.get(f"{CANDIDATES}/{name}")[0])
        except NoNodeError:
            logging.info("%s has left", name)
    return positions


def become_first(client):
    if not files.exist():
        logging.info("No member has data, so this one creates the database")
        files.create()
    earlier = files.saved_configuration() or settings.INITIAL
    configuration = {**earlier, **settings.MANAGED, "synchronous_mode_strict": settings.IS_STRICT}
    client.ensure_path(CLUSTER)

    # If this member's session has expired, the others may have chosen again.
    transaction = client.transaction()
    transaction.check(f"{CANDIDATES}/{settings.NAME}", 0)
    proof = proof_of_choice(client)
    if proof:
        transaction.create(proof)
        for restored in {"config", "sync"}.intersection(client.get_children(CLUSTER)):
            transaction.delete(f"{CLUSTER}/{restored}")
    transaction.create(f"{CLUSTER}/config", json.dumps(configuration).encode())
    transaction.create(f"{CLUSTER}/sync", json.dumps({"leader": settings.NAME, "sync_standby": None}).encode())
    for result in transaction.commit():
        if isinstance(result, KazooException):
            raise result
