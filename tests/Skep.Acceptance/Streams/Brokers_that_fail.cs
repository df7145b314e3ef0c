namespace Skep.Acceptance.Streams;

/// <summary>Three brokers under steady writes of a real client, of which some die, freeze or lose their disk.</summary>
public sealed class Brokers_that_fail
{
    private const int Kill = 9;
    private const int Freeze = 19;
    private const int Thaw = 18;

    [Fact]
    public async Task Lose_nothing_that_was_acknowledged_when_one_after_the_other_is_killed_and_comes_back()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "storm");
        await using StormClient storm = await StormClient.StartAsync(Brokers.AllOf(c), "storm");
        foreach (Daemon daemon in c.Daemons)
        {
            await daemon.KillAsync();
            await GoesOnAsync(c, "storm");
            daemon.Start();
            await InSyncAsync(c, "storm");
        }

        await storm.EndAsync();
    }

    [Fact]
    public async Task Lose_nothing_when_a_frozen_leader_continues_after_another_has_taken_over()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "frost");
        await using StormClient storm = await StormClient.StartAsync(Brokers.AllOf(c), "frost");
        Daemon leader = c.Daemons[1];
        leader.Signal(Freeze);
        await Wait.Until("others lead",
            async () => (await AskOthersAsync(c, leader, "why", "frost")).Contains("does not respond", StringComparison.Ordinal));
        leader.Signal(Thaw);
        await storm.EndAsync();
        await InSyncAsync(c, "frost");
    }

    [Fact]
    public async Task Have_every_acknowledged_record_when_all_are_killed_together_and_one_comes_back_without_its_disk()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "dark");
        string[] written = [.. Enumerable.Range(0, 5_000).Select(static i => $"record {i}")];
        await Brokers.ProduceAsync(c, "dark", written);
        foreach (Daemon daemon in c.Daemons)
        {
            daemon.Signal(Kill);
        }
        foreach (Daemon daemon in c.Daemons)
        {
            await daemon.KillAsync();
        }

        Directory.Delete(Path.Combine(c.Daemons[0].StateDirectory, "streams"), recursive: true);
        foreach (Daemon daemon in c.Daemons)
        {
            daemon.Start();
        }

        await InSyncAsync(c, "dark");
        Assert.Equal(written, await Brokers.ConsumeAsync(c, "dark"));
    }

    [Fact]
    public async Task Let_no_command_take_a_topic_for_empty_while_too_few_replicas_are_in_sync()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "unsure", "--config", "min.insync.replicas=3");
        await Brokers.ProduceAsync(c, "unsure", ["kept"]);
        foreach (Daemon daemon in c.Daemons)
        {
            await daemon.KillAsync();
        }

        c.Daemons[0].Start();
        c.Daemons[1].Start();
        await Wait.Until(
            "the record is read, or the new leader is named as the reason",
            async () =>
            {
                // The high watermark is stored a moment after the acknowledgement.
                Said read = await Brokers.CtlAsync(c, null, "consume", "unsure");
                Assert.True(read.Exit == 255 || read.Ok == "kept\n", "the topic looks empty");
                return read.Exit == 0
                    || read.Errors.Contains("records may be missing: unsure, partition 0: the leader is new", StringComparison.Ordinal);
            },
            c.LogsAsync);

        c.Daemons[2].Start();
        await InSyncAsync(c, "unsure");
        Assert.Equal(["kept"], await Brokers.ConsumeAsync(c, "unsure"));
    }

    [Fact]
    public async Task Bring_no_old_record_back_when_a_topic_was_made_again_while_one_was_away()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "again");
        await Brokers.ProduceAsync(c, "again", ["old"]);
        Daemon away = c.Daemons[2];
        await away.KillAsync();
        await Brokers.OkAsync(c, "delete", "again");
        await Wait.Until("it can be made again",
            async () => (await Brokers.CtlAsync(c, null, "create", "again", "--replicas", "3")).Exit == 0);
        await Brokers.ProduceAsync(c, "again", ["new"]);
        away.Start();
        await InSyncAsync(c, "again");
        Assert.Equal(["new"], await Brokers.ConsumeAsync(c, "again"));
        await Wait.Until(
            "the files of the old topic are gone",
            () => Directory.GetFiles(Path.Combine(away.StateDirectory, "streams"), "*.log").Length == 1);
    }

    private static Task InSyncAsync(SkepCluster cluster, string topic) => Wait.Until(
        "all replicas are in sync",
        async () => (await Brokers.OkAsync(cluster, "why", topic)).Contains("all replicas are in sync", StringComparison.Ordinal),
        cluster.LogsAsync);

    private static Task GoesOnAsync(SkepCluster cluster, string topic) => Wait.Until(
        "writes go on without the killed broker",
        async () => (await Brokers.OkAsync(cluster, "why", topic)).Contains("which does not respond", StringComparison.Ordinal)
            && !(await Brokers.OkAsync(cluster, "why", topic)).Contains("has no leader", StringComparison.Ordinal),
        cluster.LogsAsync);

    private static async Task<string> AskOthersAsync(SkepCluster cluster, Daemon frozen, params string[] arguments) =>
        await cluster.OkAsync(
        ["streams", .. arguments, "--server", string.Join(',', cluster.Daemons.Where(d => d != frozen).Select(Brokers.AddressOf))]);
}
