"""A restore of Skep's cluster takes the znodes back in time. They may then name a former primary, which lacks the later commits."""

import os

import settings

CLUSTER = f"{settings.NAMESPACE}/{settings.SCOPE}"
RESTORED = "/skep/restored"


def proof_of_choice(client):
    """The znode that is created with the first primary after the latest restore; None if there was no restore."""
    restore = client.exists(RESTORED)
    return restore and f"{settings.NAMESPACE}/chosen-after-{restore.mzxid}"


def history(client):
    """Changes with each restore, of the stack or the cluster. A member that missed one may have other timelines of the same numbers."""
    restore = client.exists(RESTORED)
    return f"{settings.CLUSTER_ID}-{restore.mzxid}" if restore else settings.CLUSTER_ID


def has_current_znodes(client):
    proof = proof_of_choice(client)
    return bool(client.exists(f"{CLUSTER}/sync") and (proof is None or client.exists(proof)))


def guard():
    """Ends a Patroni that has outlived the restore, before it acts on the old znodes."""
    from patroni.dcs.zookeeper import ZooKeeper

    original = ZooKeeper._cluster_loader

    def _cluster_loader(dcs, path):
        if not has_current_znodes(dcs._client):
            print("The cluster was restored, so this member's next task compares its data with that of the others", flush=True)
            os._exit(0)
        return original(dcs, path)

    ZooKeeper._cluster_loader = _cluster_loader
