using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

[Collection(CatalogCluster.Name)]
public sealed class The_package_postgres(ITestOutputHelper output)
{
    private const string Numbers = "select number from numbers";

    // Suspends the sender of the synchronous replica, and ends when the other replica has received more.
    private const string LeaveSynchronousReplicaBehind = """
        import os, psycopg2, signal, time
        connection = psycopg2.connect(host="/tmp", user="postgres", options="-c synchronous_commit=local")
        connection.autocommit = True
        sql = connection.cursor()
        def one(query, *parameters):
            sql.execute(query, parameters)
            return sql.fetchone()[0]
        os.kill(one("SELECT pid FROM pg_stat_replication WHERE sync_state = 'sync'"), signal.SIGSTOP)
        end = one("SELECT pg_logical_emit_message(true, '', '')")
        while not one("SELECT max(flush_lsn) >= %s FROM pg_stat_replication", end):
            time.sleep(0.05)
        """;

    // Prints whether a member would copy this log if it had the same one, and if its last byte differed.
    private const string CompareLogs = """
        import pathlib, sys, tempfile
        sys.path.append("/app")
        import catch_up, database, settings
        sql = database.connect(host="/tmp", user="postgres").cursor()
        sql.execute("SELECT (pg_walfile_name_offset(l - 1)).*, (l - '0/0')::bigint FROM pg_current_wal_flush_lsn() l")
        name, last, end = sql.fetchone()
        log = bytearray((settings.DATA / "pg_wal" / name).read_bytes())
        settings.DATA = pathlib.Path(tempfile.mkdtemp())
        (settings.DATA / "pg_wal").mkdir()
        for change in (0, 1):
            log[last] ^= change
            (settings.DATA / "pg_wal" / name).write_bytes(log)
            print(database.one(sql, f"SELECT {catch_up.has_same_log(int(name[:8], 16), end)}"))
        """;

    [Fact]
    public Task Keeps_its_data_through_new_members_a_drain_a_power_failure_a_restore_and_a_new_installation() => CatalogCluster.RunAsync(
        output, ["--coordination", "2181"], async c =>
        {
            await c.ImportBaseImageAsync("catalog/postgres");
            string printed = await c.CtlAsync(
                "catalog", "install", "postgres", "db", "--set", "MEMBERS=1", "--override", await c.PublishAsync(5432));
            Assert.Contains("Members: 1. With 1, losing its node loses", printed, StringComparison.Ordinal);
            string password = await c.PasswordAsync("db");
            await c.QueryAsync("create table numbers (number int primary key)");
            await AssertProtectedAsync(c, password);
            await ConnectFromOtherStackAsync(c);

            var writers = new Writers(c.Lan, "postgres", password);
            string[] backedUp;
            await using (writers)
            {
                await StepAsync(c, writers, "add members", () => AddMembersAsync(c));
                await StepAsync(c, writers, "drain the primary", () => DrainAsync(c));
                await StepAsync(c, writers, "kill the primary's machine", () => KillPrimaryAsync(c, writers));
                backedUp = writers.Acknowledged;
                await StepAsync(c, writers, "back up", () => c.CtlAsync("stack", "backup", "db"));
            }
            Assert.Empty(writers.Acknowledged.Except((await c.QueryAsync(Numbers)).Lines));

            await c.QueryAsync("drop table numbers");
            await c.CtlAsync("stack", "restore", "db", "--replace");
            Assert.Empty(backedUp.Except((await c.QueryAsync(Numbers)).Lines));

            await c.QueryAsync("insert into numbers values (-1)");
            await c.CtlAsync("stack", "rm", "--detach=false", "db");
            Assert.Contains("start with 3 replicas", await c.RefusalAsync("catalog", "install", "postgres", "db", "--set", "MEMBERS=1"));
            await c.CtlAsync("catalog", "install", "postgres", "db");
            Assert.Equal(password, await c.PasswordAsync("db"));
            Assert.Contains("-1", (await c.QueryAsync(Numbers)).Lines);
            await c.Skep.RunsAsync("db_member", 3);

            await c.CtlAsync("stack", "rm", "--volumes", "db");
            await c.CtlAsync("catalog", "install", "postgres", "db", "--set", "MEMBERS=1");
            Assert.NotEqual(password, await c.PasswordAsync("db"));
            Assert.Empty((await c.QueryAsync("select tablename from pg_tables where tablename = 'numbers'")).Lines);
        });

    private static async Task StepAsync(CatalogCluster c, Writers writers, string name, Func<Task> step)
    {
        TimeSpan pause = await writers.LongestPauseAsync(step);
        c.Note($"{name}: {pause.TotalSeconds:0.0} s without a commit");
        Assert.InRange(pause, TimeSpan.Zero, TimeSpan.FromSeconds(45));
        await c.UntilWellAsync();
    }

    private static async Task AssertProtectedAsync(CatalogCluster c, string password)
    {
        foreach (string service in (string[])["db_member", "db_primary"])
        {
            Assert.DoesNotContain(password, await c.Skep.OkAsync("service", "inspect", service, "--format", "json"));
        }
        string root = (await ZnodesAsync(c, "/")).Output.Split('\n').Single(static name => name.Contains("postgres-"));
        Said refused = await ZnodesAsync(c, $"/{root.TrimStart('/')}/postgres");
        Assert.Matches("(?i)auth|permission", refused.Errors);
    }

    // The client is healthy only after the test has run a command in it, like a member that waits for a forced promotion.
    private static async Task ConnectFromOtherStackAsync(CatalogCluster c)
    {
        await File.WriteAllTextAsync(Path.Combine(c.Home, "client.yaml"), """
            services:
              client:
                image: skep.internal/catalog/postgres:15.0.0
                command: [python3, -c, "import signal; signal.pause()"]
                init: true
                healthcheck: { test: [CMD, cat, /tmp/count], interval: 1s, start_period: 1h }
                networks: [db]
                secrets: [url]
            networks: { db: { external: true, name: db_clients } }
            secrets: { url: { external: true, name: db_url } }
            """);
        await c.CtlAsync("stack", "deploy", "--detach", "-c", "client.yaml", "app");
        await c.Lan.UntilPrintsAsync(
            "^0", "exec", "app_client.1", "sh", "-c",
            "psql $(cat /run/secrets/url) -XAtc 'select count(*) from numbers' -o /tmp/count && cat /tmp/count");
        await c.CtlAsync("stack", "rm", "--detach=false", "app");
    }

    private static Task<Said> ZnodesAsync(CatalogCluster c, string path) => Shell.RunAsync(
        c.Lan[1].Machine.Wrapper[0],
        [.. c.Lan[1].Machine.Wrapper[1..], Programs.Swarmctl, "coordination", "ls", "--server", "127.0.0.1:2181", path]);

    private static async Task AddMembersAsync(CatalogCluster c)
    {
        await c.AddRepositoryAsync();
        await c.CtlAsync("catalog", "upgrade", "db", "--set", "MEMBERS=3", "--set", "REPOSITORY=offsite");

        string configuration = await c.Skep.OkAsync("exec", "db_member.1", "patronictl", "show-config");
        Assert.Matches("failsafe_mode: false[^$]*synchronous_mode_strict: true", configuration);
    }

    private static async Task DrainAsync(CatalogCluster c)
    {
        LanNode primary = (await c.QueryAsync("select 1")).Node;
        string since = $"{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ssZ}";
        await c.CtlAsync("node", "drain", primary.Name);
        await c.Lan.UntilAsync(
            "it switches over",
            async () => (await c.Skep.CtlAsync("service", "logs", "--since", since, "db_member")).Errors.Contains("Switching over to"));
        await c.Lan.UntilPrintsAsync($"lacks redundancy[^$]*swarmctl node activate {primary.Name}", "cluster", "status");
        Assert.NotEqual(primary, (await c.QueryAsync("select 1")).Node);
        await c.CtlAsync("node", "activate", primary.Name);
        await c.UntilWellAsync();
    }

    private static async Task KillPrimaryAsync(CatalogCluster c, Writers writers)
    {
        await c.UntilReplicatingAsync();
        LanNode primary = (await c.QueryAsync("select 1")).Node;
        SwarmTask[] members = [.. await c.Skep.RunningAsync("db_member")];
        SwarmTask member = members.Single(task => task.NodeId == primary.Id);
        Assert.Equal("True\nFalse", (await c.ExecAsync(member, "python3", "-c", CompareLogs)).Trim());

        await c.ExecAsync(member, "python3", "-c", LeaveSynchronousReplicaBehind);
        await c.PowerOffAsync(primary);
        await writers.ContinueAsync();

        // A replica that was ahead of the new primary would have ended its task, to be rewound by the next one.
        IEnumerable<string> running = (await c.Skep.RunningAsync("db_member")).Select(static task => task.Id);
        Assert.Empty(members.Except([member]).Select(static task => task.Id).Except(running));
        await c.Lan.UntilPrintsAsync($"lacks redundancy: 2 of 3 members are healthy[^$]*Start {primary.Name}", "cluster", "status");
        await c.PowerOnAsync(primary);
        await c.UntilReplicatingAsync();
    }
}
