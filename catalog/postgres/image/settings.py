"""The configuration of a member: its paths, its credentials, and what it tells Patroni."""

import hashlib
import hmac
import json
import os
import pathlib
import socket

NAME = socket.gethostname()
MEMBERS = int(os.environ["MEMBERS"])
TASK = os.environ["TASK"]
IS_STRICT = MEMBERS >= 3

VOLUME = pathlib.Path("/data")
DATA = VOLUME / "pgdata"
CONFIG = pathlib.Path("/tmp/patroni.yml")
COORDINATION = "coordination.skep.internal:2181"


def secret(name):
    return pathlib.Path("/run/secrets", name).read_text().rstrip("\n")


def derived(purpose):
    """A restore changes the cluster's key, so restored members never meet the znodes of the data that they replace."""
    return hmac.new(secret("cluster-key").encode(), purpose.encode(), hashlib.sha256).hexdigest()[:32]


CLUSTER_ID = derived("id")[:16]
NAMESPACE = f"/postgres-{CLUSTER_ID}"
SCOPE = "postgres"
API_LOGIN = f"patroni:{derived('api')}"
PASSWORDS = {"postgres": secret("password"), "replicator": derived("replicator"), "rewinder": derived("rewinder")}

# The primary keeps these in Patroni's dynamic configuration. A single member has nowhere to fail over to, so it is more patient.
MANAGED = {
    "ttl": 10 if MEMBERS > 1 else 40,
    "retry_timeout": 4 if MEMBERS > 1 else 18,
    "loop_wait": 2,
    "synchronous_mode": True,
    "failsafe_mode": False,
    # The synchronous replica has all commits, however much of an open transaction's log it lacks.
    "maximum_lag_on_failover": 1 << 62,
}

# A new cluster also gets these, which patronictl edit-config can change.
INITIAL = {
    "master_start_timeout": 15,
    "postgresql": {
        "use_pg_rewind": True,
        "remove_data_directory_on_rewind_failure": True,
        "remove_data_directory_on_diverged_timelines": True,
        "parameters": {
            "max_connections": 200,
            "wal_keep_size": "512MB",
            "max_slot_wal_keep_size": "4GB",
            "wal_retrieve_retry_interval": "1s",
            # Until then, a replica that has restarted cannot use its slot.
            "wal_sender_timeout": "10s",
            "wal_receiver_timeout": "15s",
            "tcp_keepalives_idle": 30,
        },
    },
}


def write_config(tags):
    """The file has no section "bootstrap", so Patroni never creates a database."""
    address = socket.gethostbyname(NAME)
    roles = {"superuser": "postgres", "replication": "replicator", "rewind": "rewinder"}
    config = {
        "name": NAME,
        "namespace": NAMESPACE,
        "scope": SCOPE,
        "log": {"loggers": {"kazoo.client": "ERROR"}},
        "zookeeper": {"hosts": [COORDINATION]},
        "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{address}:8008", "auth": API_LOGIN},
        "watchdog": {"mode": "off"},
        "tags": tags,
        "postgresql": {
            "listen": "0.0.0.0:5432",
            "connect_address": f"{address}:5432",
            "data_dir": str(DATA),
            "pgpass": "/tmp/pgpass",
            "use_unix_socket": True,
            "use_unix_socket_repl": True,
            "authentication": {use: {"username": role, "password": PASSWORDS[role]} for use, role in roles.items()},
            "basebackup": {"checkpoint": "fast"},
            "parameters": {"unix_socket_directories": "/tmp"},
            "pg_hba": [
                "local all postgres trust",
                "local replication replicator trust",
                "host replication replicator all scram-sha-256",
                "host all all all scram-sha-256",
            ],
        },
    }
    draft = CONFIG.with_suffix(".new")
    draft.write_text(json.dumps(config))
    draft.replace(CONFIG)
