using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

/// <summary>Three nodes, each with a member. The cluster returns to its state from before a failover.</summary>
[Soak]
[Collection(CatalogCluster.Name)]
public sealed class Postgres_in_a_restored_cluster(ITestOutputHelper output)
{
    private const string TakeOver = "python3 /app/take_over.py";

    [Fact]
    public Task Keeps_the_commits_that_the_former_primary_lacks() =>
        CatalogCluster.RunAsync(output, ["--coordination", "2181"], RunAsync, managers: 1);

    [Fact]
    public Task Waits_for_the_others_if_the_forced_manager_has_missed_the_failover() =>
        CatalogCluster.RunAsync(output, ["--coordination", "2181"], ForceAsync);

    private static async Task ForceAsync(CatalogCluster c)
    {
        await c.ImportBaseImageAsync("catalog/postgres");
        await c.CtlAsync("catalog", "install", "postgres", "db");
        await c.UntilReplicatingAsync();
        LanNode former = (await c.QueryAsync("select 1")).Node;
        await c.PowerOffAsync(former);
        await c.QueryAsync("create table after_the_failover ()");
        foreach (LanNode lost in c.Lan.Nodes.Where(node => node != former))
        {
            await lost.Machine.PowerOffAsync();
        }

        DateTime since = DateTime.UtcNow;
        await former.Machine.PowerOnAsync();
        c.Skep.Ask(former.Daemon.Start("--force-new-cluster"));

        // Its znodes name its own member as the primary.
        string[] advice = await c.AdviceAsync("db", $@"exec db_member\.\d {TakeOver}", since);
        await c.Lan.UntilPrintsAsync("none of its 3 members is healthy", "cluster", "status");
        await c.CtlAsync(advice);
        Assert.Equal(former, (await c.QueryAsync("select 1")).Node);
    }

    private static async Task RunAsync(CatalogCluster c)
    {
        await c.ImportBaseImageAsync("catalog/postgres");
        await c.CtlAsync("catalog", "install", "postgres", "db");
        await c.UntilReplicatingAsync();
        LanNode former = await MakeAWorkerThePrimaryAsync(c);
        ulong formerSlot = (await c.Skep.RunningAsync("db_member")).Single(task => task.NodeId == former.Id).Slot;
        string backup = Path.Combine(c.Home, "cluster.skep"), passphrase = Path.Combine(c.Home, "passphrase");
        await File.WriteAllTextAsync(passphrase, "correct horse battery staple");
        await c.CtlAsync("cluster", "backup", backup, "--passphrase-file", passphrase);

        await c.KillMembersAsync("db", former);
        await c.QueryAsync("create table after_the_backup as select 42");
        await c.KillMembersAsync("db", c.Lan[1]);
        DateTime since = DateTime.UtcNow;
        await c.Lan.RestoreManagerAsync("--restore", backup, "--restore-passphrase-file", passphrase);

        // The other worker's member has run throughout, and the manager's has lost its node.
        string[] advice = await c.AdviceAsync("db", $@"exec db_member\.[^{formerSlot}] {TakeOver}", since);
        await c.Lan.UntilPrintsAsync("none of its 3 members is healthy", "cluster", "status");
        await c.Lan.UntilPrintsAsync("has the latest data", ["exec", $"db_member.{formerSlot}", "sh", "-c", $"{TakeOver} 2>&1"]);
        await c.CtlAsync(advice);

        Assert.Equal(["42"], (await c.QueryAsync("table after_the_backup")).Lines);

        // This commit waits until the former primary is a replica.
        await c.QueryAsync("create table after_the_restore ()");
    }

    private static async Task<LanNode> MakeAWorkerThePrimaryAsync(CatalogCluster c)
    {
        if ((await c.QueryAsync("select 1")).Node == c.Lan[1])
        {
            await c.KillMembersAsync("db", c.Lan[1]);
            await c.QueryAsync("create table after_the_failover ()");
            await c.CtlAsync("node", "activate", c.Lan[1].Name);
        }
        await c.UntilRecoveredAsync();
        return (await c.QueryAsync("select 1")).Node;
    }
}
