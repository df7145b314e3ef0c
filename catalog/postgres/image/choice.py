"""The record of the last choice of a first primary, which begins a history of the database.

A restore of Skep's cluster takes the znodes back in time, and --force-new-cluster counts as one. They may then name a former primary
that lacks the later commits, so only a choice that was made after the latest restore counts.
"""

import json
import os
import typing

from kazoo.exceptions import NoNodeError

import files
import settings


class Choice(typing.NamedTuple):
    history: files.History
    compared: dict  # the history that each member's files were of, if it took part

    def includes_own_files(self):
        own = files.history()
        return own == self.history or self.compared.get(settings.NAME) == list(own)


def path(client):
    restore = client.exists("/skep/restored")
    return f"{settings.NAMESPACE}/chosen-after-{restore.mzxid if restore else 0}"


def read(client):
    """None until the members have chosen."""
    try:
        compared, stat = client.get(path(client))
    except NoNodeError:
        return None
    return Choice(files.History(stat.ctime, settings.CLUSTER_ID), json.loads(compared))


def guard():
    """Ends a Patroni that has outlived a restore of the cluster, before it acts on the znodes."""
    from patroni.dcs.zookeeper import ZooKeeper

    original = ZooKeeper._cluster_loader

    def _cluster_loader(dcs, cluster_path):
        choice = read(dcs._client)
        if choice is None or choice.history != files.history():
            print("The cluster was recovered, so this member's next task compares its data with that of the others", flush=True)
            os._exit(0)
        return original(dcs, cluster_path)

    ZooKeeper._cluster_loader = _cluster_loader
