"""The database's files in the member's volume, while PostgreSQL does not run."""

import json
import logging
import os
import pathlib
import re
import shutil
import subprocess
import sys

from settings import DATA, VOLUME

MARK = VOLUME / "cluster-id"
USED = VOLUME / "has-had-data"
REWINDING = VOLUME / "rewinding"
WAS_HEALTHY = pathlib.Path("/tmp/was-healthy")  # in this task
MIN_FREE_BYTES = 32 << 20  # two segments of the write-ahead log


def exist():
    """A copy from another member writes this file last, and an interrupted rewind leaves a mixture of two histories."""
    return (DATA / "global/pg_control").exists() and not REWINDING.exists()


def is_disk_full():
    return shutil.disk_usage(VOLUME).free < MIN_FREE_BYTES


def check_version():
    if not exist():
        return
    stored = (DATA / "PG_VERSION").read_text().strip()
    own = re.search(r"\d+", output("postgres", "--version")).group()
    if stored != own:
        sys.exit(f"The volume has the files of PostgreSQL {stored}, which PostgreSQL {own} cannot open. Roll this deployment back. "
                 "To upgrade, install the new package under another name, and copy the data with pg_dumpall and psql.")


def position():
    """The timeline and the end of the write-ahead log; timeline 0 without a database."""
    if not exist():
        return [0, int(USED.exists())]
    control = dict(re.findall(r"^([^:]+): +(.*)$", output("pg_controldata", DATA), re.MULTILINE))
    timelines = [int(history.stem, 16) for history in (DATA / "pg_wal").glob("*.history")]
    timeline = max([int(control["Latest checkpoint's TimeLineID"]), *timelines])

    # pg_waldump fails at the end of the log, and names the last record.
    start = control["Latest checkpoint's REDO location"]
    dump = subprocess.run(
        ["pg_waldump", "--quiet", f"--path={DATA}/pg_wal", f"--timeline={timeline}", f"--start={start}"],
        capture_output=True, text=True, check=False)
    locations = [control["Latest checkpoint location"], control["Minimum recovery ending location"]]
    locations += re.findall(r"error in WAL record at (\w+/\w+)", dump.stderr)
    return [timeline, max(int(high, 16) << 32 | int(low, 16) for high, low in (lsn.split("/") for lsn in locations))]


def create():
    """An interruption leaves no database that lacks a part."""
    if USED.exists():
        sys.exit("This volume has had a database, but no member has a complete one now. Restore a backup, or delete the volumes.")
    draft = VOLUME / "initdb"
    remove(draft)
    output("initdb", "--data-checksums", "--encoding=UTF8", "--locale=C.UTF-8", "--username=postgres", "--auth=reject", draft)
    # Patroni connects with this role before the primary has set the passwords.
    subprocess.run(["postgres", "--single", "-D", draft, "postgres"], input=b"CREATE ROLE replicator LOGIN REPLICATION",
                   stdout=subprocess.DEVNULL, check=True)
    remove(DATA)
    draft.rename(DATA)
    sync(VOLUME)


def saved_configuration():
    """Patroni's dynamic configuration, as this member has last seen it; None if it has not."""
    path = DATA / "patroni.dynamic.json"
    return json.loads(path.read_text()) if path.exists() else None


def mark_as_member(history):
    with MARK.open("w") as file:
        file.write(history)
    sync(MARK)
    sync(VOLUME)


def mark_as_healthy():
    if not WAS_HEALTHY.exists():
        USED.touch()
        end_rewind()
        WAS_HEALTHY.touch()


def begin_rewind():
    REWINDING.touch()
    sync(VOLUME)


def end_rewind():
    REWINDING.unlink(missing_ok=True)
    sync(VOLUME)


def are_of_other_cluster(history):
    return exist() and (not MARK.exists() or MARK.read_text() != history)


def prepare_to_join(history):
    """Clears the way for a copy of the primary, unless the files are a part of its history."""
    if not exist():
        remove(DATA)
        end_rewind()
    elif are_of_other_cluster(history):
        aside = VOLUME / "pgdata-before-restore"
        logging.warning("The cluster was restored without this member. Its files move to %s", aside)
        remove(aside)
        DATA.rename(aside)
    mark_as_member(history)


def remove(directory):
    if directory.exists():
        shutil.rmtree(directory)


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def output(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
