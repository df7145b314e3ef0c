"""Runs patroni or patronictl with this package's changes.

Only this cluster's members can read and write its znodes; Patroni itself sets only x509 ACLs. The others are in
catch_up, choice, rewind and strict_mode.
"""

import functools
import logging
import sys

from kazoo.security import make_digest_acl

import catch_up
import choice
import rewind
import settings
import strict_mode

PASSWORD = settings.derived("coordination")
LOGIN = {"auth_data": {("digest", f"patroni:{PASSWORD}")}, "default_acl": [make_digest_acl("patroni", PASSWORD, all=True)]}


def main():
    from patroni.dcs.zookeeper import PatroniKazooClient

    PatroniKazooClient.__init__ = functools.partialmethod(PatroniKazooClient.__init__, **LOGIN)
    if sys.argv.pop(1) == "patronictl":
        from patroni.ctl import ctl as program
    else:
        from patroni.__main__ import main as program

        catch_up.before_failover()
        choice.guard()
        rewind.guard()
        rewind.count_last_checkpoint()
        strict_mode.wait_only_for_members()
        strict_mode.release_when_off()

        # Patroni would log this every two seconds.
        logging.getLogger("patroni.__main__").addFilter(lambda record: not str(record.msg).startswith("no action"))
    program()


if __name__ == "__main__":
    main()
