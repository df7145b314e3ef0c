"""Chooses the primary of a cluster that has no znodes: a new one, a restored one, or one whose coordination service was lost.

Patroni would let the first member win, even an empty one. Here all members must take part, and the one with the latest data wins. Its
name goes into Patroni's znode "sync", which allows no other member to become the primary.
"""

import json
import logging
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoNodeError
from kazoo.handlers.threading import KazooTimeoutError

import files
import settings
from run_patroni import LOGIN

CLUSTER = f"{settings.NAMESPACE}/{settings.SCOPE}"
CANDIDATES = f"{settings.NAMESPACE}/candidates"


def wait_until_chosen(report):
    """Returns when Patroni may start. It calls report with what it waits for."""
    while True:
        client = KazooClient(settings.COORDINATION, timeout=10, **LOGIN)
        try:
            client.start(timeout=10)
            take_part(client, report)
            return
        except (KazooException, KazooTimeoutError) as error:
            report(f"waiting for the coordination service, which a manager must run with --coordination: {error!r}")
            time.sleep(1)
        finally:
            client.stop()
            client.close()


def take_part(client, report):
    if not client.exists(f"{CLUSTER}/sync"):
        files.mark_as_member()
        # This fails until the session of an earlier task of this member has expired.
        client.create(f"{CANDIDATES}/{settings.NAME}", json.dumps(files.position()).encode(), ephemeral=True, makepath=True)

    while not client.exists(f"{CLUSTER}/sync"):
        positions = read_positions(client)
        if settings.NAME not in positions:
            raise NoNodeError("the session has expired")
        if len(positions) < settings.MEMBERS:
            report(f"waiting for all {settings.MEMBERS} members, to find the one with the latest data; {len(positions)} are there")
        elif max(sorted(positions), key=positions.get) == settings.NAME:
            become_first(client)
        time.sleep(0.5)

    while files.are_of_other_cluster() and not client.exists(f"{CLUSTER}/leader"):
        report("waiting for a primary: this member's files are of another restore than its secret. If the service was rolled back, "
               "deploy the stack again")
        time.sleep(1)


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
    transaction.create(f"{CLUSTER}/config", json.dumps(configuration).encode())
    transaction.create(f"{CLUSTER}/sync", json.dumps({"leader": settings.NAME, "sync_standby": None}).encode())
    for result in transaction.commit():
        if isinstance(result, KazooException):
            raise result
