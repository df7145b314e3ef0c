"""Lets commits continue when strict synchronous mode is turned off. Patroni 3.0 keeps waiting for any replica until one has connected."""


def release_when_off():
    from patroni.ha import Ha

    original = Ha.process_sync_replication

    def process_sync_replication(ha):
        # No replica may take over by itself now, so none relies on having all commits.
        needs_no_replica = not ha.is_synchronous_mode_strict() and not ha.cluster.sync.members
        postgres = ha.state_handler
        if needs_no_replica and (postgres.synchronous_standby_names() == "*" or not postgres.pg_stat_replication()):
            postgres.sync_handler.set_synchronous_standby_names([])
        return original(ha)

    Ha.process_sync_replication = process_sync_replication
