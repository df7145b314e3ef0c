using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

/// <summary>The rare operations in the package's guide.</summary>
[Soak]
[Collection(CatalogCluster.Name)]
public sealed class The_recovery_of_postgres(ITestOutputHelper output)
{
    private const string SignalReceiver = """
        import os, psycopg2, sys
        sql = psycopg2.connect(host="/tmp", user="postgres").cursor()
        sql.execute("SELECT pid FROM pg_stat_wal_receiver")
        os.kill(sql.fetchone()[0], int(sys.argv[1]))
        """;

    private const string CommitBesideReceiver = """
        import subprocess, tempfile
        receiver = subprocess.Popen(["pg_receivewal", "-U", "replicator", "--synchronous", "-D", tempfile.mkdtemp()])
        try:
            subprocess.run(["psql", "-Xqc", "create table never_acknowledged ()"], timeout=8)
        except subprocess.TimeoutExpired:
            subprocess.run(["psql", "-XAtc", "select 'waiting', application_name, sync_state from pg_stat_replication"])
        receiver.kill()
        """;

    // Prints whether member-2 may stop while all members are leaving: as the synchronous replica, and once member-1 has that role.
    private const string MayStop = """
        import sys
        sys.path.append("/app")
        import handover, settings
        settings.NAME = "member-2"
        def leaving(role):
            return {"role": role, "state": "running", "tags": {"leaving": True}}
        for own, of_first in (("sync_standby", "replica"), ("replica", "sync_standby")):
            print(handover.step(own, {"member-1": leaving(of_first), "member-3": leaving("leader")}))
        """;

    private const string WriteLog = "select count(pg_logical_emit_message(true, '', repeat('x', 1000000))) from generate_series(1, 100)";
    private const string CurrentReplicas = "select count(*) from pg_stat_replication where flush_lsn = pg_current_wal_lsn()";
    private const string Sigstop = "19";
    private const string Sigcont = "18";

    [Fact]
    public Task Works_as_its_guide_says() => CatalogCluster.RunAsync(output, ["--coordination", "2181"], async c =>
    {
        await c.ImportBaseImageAsync("catalog/postgres");
        await Task.WhenAll(c.Lan.Nodes.Select(VolumeDisk.MountAsync));
        await c.CtlAsync("catalog", "install", "postgres", "db");
        await c.QueryAsync("create table steps (name text primary key)");

        await StepAsync(c, "only a backup tool receives the log", KillReplicasAsync);
        await StepAsync(c, "the disk of the primary is full", FillDiskAsync);
        await StepAsync(c, "all disks are full", FillAllDisksAsync);
        await StepAsync(c, "a replica hangs", FreezeReceiverAsync);
        await StepAsync(c, "the primary dies during a bulk load", KillDuringLoadAsync);
        await StepAsync(c, "forced promotion", ForcePromotionAsync);
        await StepAsync(c, "fewer members", LowerMembersAsync);
    });

    // What was committed before a step is there after it.
    private static async Task StepAsync(CatalogCluster c, string name, Func<CatalogCluster, Task> step)
    {
        c.Note(name);
        await c.UntilReplicatingAsync();
        await c.QueryAsync($"insert into steps values ('{name}')");
        await c.Lan.UntilAsync("both replicas have the commit", async () => (await c.QueryAsync(CurrentReplicas)).Lines is ["2"]);
        string[] before = (await c.QueryAsync("select name from steps order by 1")).Lines;

        await step(c);

        await c.UntilRecoveredAsync();
        Assert.Equal(before, (await c.QueryAsync("select name from steps order by 1")).Lines);
    }

    private static async Task<SwarmTask> FindPrimaryAsync(CatalogCluster c)
    {
        LanNode node = (await c.QueryAsync("select 1")).Node;
        return (await c.Skep.RunningAsync("db_member")).Single(task => task.NodeId == node.Id);
    }

    private static async Task KillReplicasAsync(CatalogCluster c)
    {
        SwarmTask primary = await FindPrimaryAsync(c);
        LanNode[] replicas = [.. c.Lan.Nodes.Except([c.Lan.NodeOf(primary)])];
        await c.KillMembersAsync("db", replicas);
        await c.Lan.UntilPrintsAsync("critical .* 1 of 3 members are healthy", "cluster", "status");
        await c.Lan.UntilAsync("no replica is connected", async () => (await c.QueryAsync("table pg_stat_replication")).Lines is []);

        string printed = await c.ExecAsync(primary, "python3", "-c", CommitBesideReceiver);

        Assert.Equal("waiting|pg_receivewal|async", printed.Trim());
        await Task.WhenAll(replicas.Select(node => c.CtlAsync("node", "activate", node.Name)));
    }

    private static async Task FillDiskAsync(CatalogCluster c)
    {
        SwarmTask primary = await FindPrimaryAsync(c);
        await VolumeDisk.FillAsync(c.Lan.NodeOf(primary));

        await c.Lan.UntilPrintsAsync($"2 of 3 members are healthy. The disk is full on {c.Lan.NodeOf(primary).Name}", "cluster", "status");
        await c.Lan.UntilAsync("another member takes writes", async () => (await FindPrimaryAsync(c)).Slot != primary.Slot);
        await c.QueryAsync("create table written_meanwhile ()");
        await VolumeDisk.FreeAsync(c.Lan.NodeOf(primary));
        await c.UntilReplicatingAsync();
    }

    private static async Task FillAllDisksAsync(CatalogCluster c)
    {
        SwarmTask primary = await FindPrimaryAsync(c);
        LanNode[] replicas = [.. c.Lan.Nodes.Except([c.Lan.NodeOf(primary)])];
        await Task.WhenAll(replicas.Select(VolumeDisk.AlmostFillAsync));
        await c.Lan.UntilPrintsAsync("1 of 3 members are healthy", "cluster", "status");
        await VolumeDisk.FillAsync(c.Lan.NodeOf(primary));
        await c.Lan.UntilPrintsAsync("none of its 3 members is healthy[^$]*swarmctl service logs db_member", "cluster", "status");

        // It logs that every 10 s, so this is longer than any other fault may last.
        await c.Lan.UntilAsync(
            "the primary has reported its disk for a minute",
            async () => Regex.Count((await c.Skep.CtlAsync("task", "logs", primary.Id)).Errors, "volume is full") > 6);
        Assert.Equal(primary.Id, (await FindPrimaryAsync(c)).Id);

        Said crash = await c.Skep.CtlAsync("exec", primary.Id, "psql", "-XAtc", WriteLog);
        Assert.Contains("No space left on device", crash.Output + crash.Errors);
        await Task.WhenAll(replicas.Select(VolumeDisk.FreeAsync));
        await c.Lan.UntilAsync("another member takes writes", async () => (await FindPrimaryAsync(c)).Slot != primary.Slot);
        await c.QueryAsync("create table written_after_crash ()");
        await VolumeDisk.FreeAsync(c.Lan.NodeOf(primary));
        await c.UntilReplicatingAsync();
    }

    private static async Task FreezeReceiverAsync(CatalogCluster c)
    {
        SwarmTask replica = await FindAsynchronousReplicaAsync(c);
        await c.CtlAsync("exec", replica.Id, "python3", "-c", SignalReceiver, Sigstop);

        await c.Lan.UntilPrintsAsync(
            $"2 of 3 members are healthy. The health check of task db_member.{replica.Slot} on", "cluster", "status");

        await c.CtlAsync("exec", replica.Id, "python3", "-c", SignalReceiver, Sigcont);
        await c.UntilRecoveredAsync();
        Assert.Contains(await c.Skep.RunningAsync("db_member"), task => task.Id == replica.Id);

        await c.CtlAsync("exec", replica.Id, "python3", "-c", SignalReceiver, Sigstop);
        await c.Lan.UntilAsync(
            "it gives up", async () => (await c.Skep.CtlAsync("task", "logs", replica.Id)).Errors.Contains("stays unhealthy"));
        await c.ExecAsync(replica, "python3", "-c", "import os; os.kill(-1, 18)");
        await c.Skep.RunsAsync("db_member", 3, task => task.Id != replica.Id);
    }

    private static async Task KillDuringLoadAsync(CatalogCluster c)
    {
        SwarmTask member = await FindPrimaryAsync(c);
        LanNode primary = c.Lan.NodeOf(member);
        SwarmTask[] replicas = [.. (await c.Skep.RunningAsync("db_member")).Where(task => task.Id != member.Id)];
        await Task.WhenAll(replicas.Select(replica => c.ExecAsync(replica, "python3", "-c", SignalReceiver, Sigstop)));

        // The pause lets Patroni publish the primary's position.
        await c.ExecAsync(member, "psql", "-XAt", "-c", "begin", "-c", WriteLog, "-c", "select pg_sleep(2.5)");
        await c.KillMembersAsync("db", primary);
        await Task.WhenAll(replicas.Select(replica => c.ExecAsync(replica, "python3", "-c", SignalReceiver, Sigcont)));

        await c.QueryAsync("create table written_after_load ()");
        await c.CtlAsync("node", "activate", primary.Name);
        await c.UntilReplicatingAsync();
    }

    private static async Task ForcePromotionAsync(CatalogCluster c)
    {
        LanNode survivor = c.Lan.NodeOf(await FindAsynchronousReplicaAsync(c));
        LanNode[] lost = [.. c.Lan.Nodes.Except([survivor])];
        DateTime since = DateTime.UtcNow;
        await c.KillMembersAsync("db", lost);
        await c.Lan.UntilPrintsAsync("none of its 3 members is healthy[^$]*swarmctl service logs db_member", "cluster", "status");

        await c.CtlAsync(await c.AdviceAsync("db", @"exec \S+ patronictl failover --force --candidate member-\d", since));

        Assert.Equal(survivor, (await c.QueryAsync("select 1")).Node);
        await Task.WhenAll(lost.Select(node => c.CtlAsync("node", "activate", node.Name)));
    }

    // Member-1 stays, and is not the primary when the others leave.
    private static async Task LowerMembersAsync(CatalogCluster c)
    {
        if ((await c.Skep.OkAsync("exec", "db_member.1", "psql", "-XAtc", "select pg_is_in_recovery()")).Trim() == "f")
        {
            await c.CtlAsync("exec", "db_member.1", "patronictl", "switchover", "--force", "--candidate", await ReplicaAsync(c, "sync"));
            await c.UntilReplicatingAsync();
        }
        await c.UntilRecoveredAsync();

        // The primary may have begun a switchover to the synchronous replica just before that was told to stop.
        Assert.Equal("False\nTrue\n", await c.Skep.OkAsync("exec", "db_member.1", "python3", "-c", MayStop));
        Assert.Contains("swarmctl catalog upgrade", await c.RefusalAsync("service", "scale", "db_member=1"));
        await c.CtlAsync("catalog", "upgrade", "db", "--set", "MEMBERS=1");
        await c.Skep.RunsAsync("db_member", 1);
        await c.QueryAsync("create table written_alone ()");
        await c.CtlAsync("stack", "rm", "--detach=false", "db");

        Assert.Contains("delete them with swarmctl volume rm", await c.RefusalAsync("catalog", "install", "postgres", "db"));
        await c.CtlAsync("volume", "rm", "db_data-2");
        await c.CtlAsync("volume", "rm", "db_data-3");
        await c.CtlAsync("catalog", "install", "postgres", "db");
    }

    private static async Task<SwarmTask> FindAsynchronousReplicaAsync(CatalogCluster c)
    {
        string name = await ReplicaAsync(c, "async");
        return (await c.Skep.RunningAsync("db_member")).Single(task => name == $"member-{task.Slot}");
    }

    private static async Task<string> ReplicaAsync(CatalogCluster c, string state)
    {
        string[] names = [];
        await c.Lan.UntilAsync($"one replica is {state}", async () =>
        {
            names = (await c.QueryAsync($"select application_name from pg_stat_replication where sync_state = '{state}'")).Lines;
            return names.Length == 1;
        });
        return names[0];
    }
}
