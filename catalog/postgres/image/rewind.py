"""Guards Patroni's call of pg_rewind, which makes a former primary a replica."""

import os

import files


def guard():
    from patroni.postgresql.rewind import Rewind

    original = Rewind.pg_rewind

    def pg_rewind(*arguments):
        # A new task does not count as healthy meanwhile, and its health check gives it the time that it needs.
        if files.WAS_HEALTHY.exists():
            print("This member's files must be rewound, which its next task does", flush=True)
            os._exit(0)
        files.begin_rewind()
        has_succeeded = original(*arguments)
        if has_succeeded:
            files.end_rewind()
        return has_succeeded

    Rewind.pg_rewind = pg_rewind


def count_last_checkpoint():
    """A former primary that is killed as a replica has the start of its shutdown checkpoint as its minimum recovery point.

    If the new primary has all but that record, Patroni 3.0 would not rewind, and the member could never follow.
    """
    from patroni.postgresql.misc import parse_lsn
    from patroni.postgresql.rewind import Rewind

    original = Rewind._get_local_timeline_lsn

    def _get_local_timeline_lsn(rewind):
        in_recovery, timeline, lsn = original(rewind)
        control = rewind._postgresql.controldata()
        if in_recovery and lsn and control.get("Latest checkpoint's TimeLineID") == str(timeline):
            lsn = max(lsn, parse_lsn(control["Latest checkpoint location"]) + 1)
        return in_recovery, timeline, lsn

    Rewind._get_local_timeline_lsn = _get_local_timeline_lsn
