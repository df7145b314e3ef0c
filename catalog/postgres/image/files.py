"""The database's files in the member's volume, while PostgreSQL does not run."""

import json
import logging
import os
import pathlib
import re
import shutil
import subprocess
import sys
import typing

from settings import DATA, MEMBERS, VOLUME

MARK = VOLUME / "membership.json"
USED = VOLUME / "has-had-data"
REWINDING = VOLUME / "rewinding"
WAS_HEALTHY = pathlib.Path("/tmp/was-healthy")  # in this task
MIN_FREE_BYTES = 32 << 20  # two segments of the write-ahead log


class History(typing.NamedTuple):
    """Each choice of a first primary begins one. Two of them can have different timelines of the same number."""

    began_ms: int
    cluster_id: str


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
    checkpoint_timeline = int(control["Latest checkpoint's TimeLineID"])
    end = max(
        number(control["Latest checkpoint location"]),
        number(control["Minimum recovery ending location"]),
        find_end(checkpoint_timeline, control["Latest checkpoint's REDO location"]))

    # A replica's checkpoint can be from before a failover. What it has of the old timeline after the fork is abandoned.
    newest = max((DATA / "pg_wal").glob("*.history"), default=None)
    if newest is None or int(newest.stem, 16) <= checkpoint_timeline:
        return [checkpoint_timeline, end]
    timeline = int(newest.stem, 16)
    fork = re.findall(r"^\d+\t(\w+/\w+)", newest.read_text(), re.MULTILINE)[-1]
    return [timeline, max(min(end, number(fork)), find_end(timeline, fork))]


def find_end(timeline, start):
    """pg_waldump fails at the end of the log, and names the last record. It is 0 if the log lacks the start."""
    dump = subprocess.run(
        ["pg_waldump", "--quiet", f"--path={DATA}/pg_wal", f"--timeline={timeline}", f"--start={start}"],
        capture_output=True, text=True, check=False)
    return max(map(number, re.findall(r"error in WAL record at (\w+/\w+)", dump.stderr)), default=0)


def number(lsn):
    high, low = lsn.split("/")
    return int(high, 16) << 32 | int(low, 16)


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


def read_mark():
    return json.loads(MARK.read_text()) if MARK.exists() else {"history": [0, ""], "members": 0}


def history():
    return History(*read_mark()["history"])


def last_member_count():
    return read_mark()["members"]


def mark_as_member(current):
    mark = {"history": list(current), "members": MEMBERS}
    if mark == read_mark():
        return  # the disk may be full
    draft = MARK.with_suffix(".new")
    draft.write_text(json.dumps(mark))
    sync(draft)
    draft.replace(MARK)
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


def prepare_to_join(current, are_of_current):
    """Clears the way for a copy of the primary, unless the files are a part of its history."""
    if not exist():
        remove(DATA)
        end_rewind()
    elif not are_of_current:
        aside = VOLUME / "pgdata-before-restore"
        logging.warning("The cluster was recovered without this member. Its files move to %s", aside)
        remove(aside)
        DATA.rename(aside)
    mark_as_member(current)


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
