"""Corrects the strict synchronous mode of Patroni 3.0, in which commits wait for "*" while there is no synchronous replica."""

MAX_MEMBERS = 7
ANY_MEMBER = ",".join(f'"member-{number}"' for number in range(1, MAX_MEMBERS + 1))


def wait_only_for_members():
    """An unfinished copy or a logical subscriber would match "*", and acknowledge commits that only the primary can serve."""
    from patroni.postgresql import Postgresql
    from patroni.postgresql.config import ConfigWriter

    write, read = ConfigWriter.write_param, Postgresql.synchronous_standby_names

    def write_param(writer, name, value):
        write(writer, name, ANY_MEMBER if (name, value) == ("synchronous_standby_names", "*") else value)

    # Patroni must not take them all for replicas that it has chosen.
    def synchronous_standby_names(postgres):
        names = read(postgres)
        return "*" if names == ANY_MEMBER else names

    ConfigWriter.write_param, Postgresql.synchronous_standby_names = write_param, synchronous_standby_names


def release_when_off():
    """Lets commits continue when the mode is turned off. They would keep waiting until a replica has connected."""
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
