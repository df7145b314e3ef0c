"""Fills a tree, takes a backup while it holds a lock, and checks a restored cluster. Each step prints "fencing token, sequence number".

usage: restored.py HOST:PORT fill BACKUP-COMMAND...
       restored.py HOST:PORT check
"""
import subprocess
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_digest_acl

ACL = [make_digest_acl("billing", "secret", all=True)]
LARGE = bytes(range(256)) * 3000


def connect(**options):
    client = KazooClient(sys.argv[1], timeout=30, **options)
    client.start(timeout=60)
    return client


def take_lock(client):
    lock = client.Lock("/lock")
    assert lock.acquire(timeout=30)
    print(client.exists("/lock/" + lock.node).czxid, int(lock.node[-10:]))
    return lock


owner = connect(auth_data=[("digest", "billing:secret")])
if sys.argv[2] == "fill":
    owner.create("/app/settings", b"one", makepath=True)
    owner.set("/app/settings", b"two")
    owner.create("/app/large", LARGE)
    owner.create("/app/private", b"hidden", acl=ACL)
    owner.create("/app/alive", ephemeral=True)
    held = take_lock(owner)
    subprocess.run(sys.argv[3:], check=True, stdout=subprocess.DEVNULL)
    held.release()
else:
    stranger = connect()
    assert sorted(stranger.get_children("/app")) == ["large", "private", "settings"]
    assert stranger.get_children("/lock") == []
    data, stat = stranger.get("/app/settings")
    assert (data, stat.version) == (b"two", 1), (data, stat)
    assert stranger.get("/app/large")[0] == LARGE
    assert owner.get("/app/private")[0] == b"hidden"
    assert owner.get_acls("/app/private")[0] == ACL
    try:
        stranger.get("/app/private")
        sys.exit("the ACL of /app/private is not enforced")
    except NoAuthError:
        stranger.stop()

# What follows is in no backup.
owner.create("/app/later")
for _ in range(5):
    take_lock(owner).release()
owner.stop()
