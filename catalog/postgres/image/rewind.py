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
