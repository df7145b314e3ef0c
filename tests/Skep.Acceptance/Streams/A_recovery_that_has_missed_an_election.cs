using System.Text.RegularExpressions;

namespace Skep.Acceptance.Streams;

/// <summary>The recovered metadata names a former leader of the partition, which lacks an acknowledged record.</summary>
public sealed class A_recovery_that_has_missed_an_election
{
    private const string Topic = "orders", HasMoved = "Assign it to every broker that may have it";

    [Fact]
    public async Task Waits_for_the_longest_log_after_a_restore()
    {
        Programs.Need();
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, workers: 3, Brokers.Flags, Programs.Swarmd);
        await Brokers.ServeAsync(c, 4);
        Daemon[] workers = [.. c.Daemons.Skip(1)];
        await CreateTopicAsync(c, workers);
        string[] restore = await BackUpAsync(c);
        await FailOverAndStopAllAsync(c, workers[0]);

        Directory.Delete(c.Manager.StateDirectory, recursive: true);
        c.Manager.Start(restore);
        workers[0].Start();
        await UntilWhySaysAsync(c, "once all of them are up: start the brokers");
        workers[1].Start();
        workers[2].Start();

        await AssertNothingIsLostAsync(c);
    }

    [Fact]
    public async Task Waits_for_the_longest_log_after_a_forced_new_cluster()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        Daemon[] managers = [.. c.Daemons];
        await CreateTopicAsync(c, managers);
        await c.CaughtUpAsync();
        await FailOverAndStopAllAsync(c, managers[0]);

        managers[0].Start("--force-new-cluster");
        await RejoinAsync(c, managers[1..]);

        await AssertNothingIsLostAsync(c);
    }

    [Fact]
    public async Task Waits_for_the_operator_if_the_partition_has_moved_to_other_brokers()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        Daemon[] managers = [.. c.Daemons];
        await CreateTopicAsync(c, managers[..2]);
        string successor = await Brokers.IdsOfAsync(c, managers[2]);
        await c.CaughtUpAsync();
        await managers[0].KillAsync();
        await UntilWhySaysAsync(c, "has an out-of-sync replica");
        await Brokers.OkAsync(c, "reassign", Topic, "--to", successor);
        await Wait.Until(
            "the other former replica is deleted",
            () => Task.FromResult(managers[1].Log.Contains($"{Topic}-0, were reassigned", StringComparison.Ordinal)),
            c.LogsAsync);
        await Brokers.ProduceAsync(c, Topic, ["after the election"]);
        await Task.WhenAll(managers[1..].Select(static daemon => daemon.KillAsync()));

        managers[0].Start("--force-new-cluster");
        await RejoinAsync(c, managers[1..]);
        await AssignAndElectAsync(c);

        await AssertNothingIsLostAsync(c);
    }

    [Fact]
    public async Task Waits_for_the_operator_if_replicas_were_added_after_the_backup()
    {
        Programs.Need();
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, workers: 2, Brokers.Flags, Programs.Swarmd);
        await Brokers.ServeAsync(c, 3);
        Daemon[] workers = [.. c.Daemons.Skip(1)];
        await CreateTopicAsync(c, workers[..1]);
        string[] restore = await BackUpAsync(c);
        await Brokers.OkAsync(c, "reassign", Topic, "--to", await Brokers.IdsOfAsync(c, workers));
        await UntilWhySaysAsync(c, "all replicas are in sync");
        await FailOverAndStopAllAsync(c, workers[0]);

        Directory.Delete(c.Manager.StateDirectory, recursive: true);
        c.Manager.Start(restore);
        workers[0].Start();
        await UntilWhySaysAsync(c, HasMoved);
        workers[1].Start();
        await AssignAndElectAsync(c);

        await AssertNothingIsLostAsync(c);
    }

    // Returns the flags that restore it.
    private static async Task<string[]> BackUpAsync(SkepCluster c)
    {
        string backup = Path.Combine(c.Directory, "backup"), passphrase = backup + ".passphrase";
        await File.WriteAllTextAsync(passphrase, "correct horse\n", TestContext.Current.CancellationToken);
        await c.OkAsync("cluster", "backup", backup, "--passphrase-file", passphrase);
        return ["--restore", backup, "--restore-passphrase-file", passphrase];
    }

    private static async Task AssignAndElectAsync(SkepCluster c)
    {
        await UntilWhySaysAsync(c, HasMoved);
        string[] ready = [];
        await Wait.Until("three brokers are ready", async () =>
        {
            string listed = (await Brokers.CtlAsync(c, null, "brokers")).Output;
            ready = [.. Regex.Matches(listed, @"(?m)^(\d+) +\S+ +ready").Select(static row => row.Groups[1].Value)];
            return ready.Length == 3;
        });
        await Brokers.OkAsync(c, "reassign", Topic, "--to", string.Join(',', ready));
        await Brokers.OkAsync(c, "elect", Topic, "--partition", "0", "--unclean");
    }

    private static async Task RejoinAsync(SkepCluster c, Daemon[] formerManagers)
    {
        await UntilWhySaysAsync(c, "with a new state directory and its previous --streams-dir");
        string token = await c.WorkerTokenAsync();
        foreach (Daemon lost in formerManagers)
        {
            c.Join($"new-{lost.Name}", token, [.. Brokers.Flags(), "--streams-dir", Path.Combine(lost.StateDirectory, "streams")]);
        }
    }

    // The first replica leads.
    private static async Task CreateTopicAsync(SkepCluster c, Daemon[] replicas)
    {
        await Brokers.OkAsync(c, "create", Topic, "--replicas", $"{replicas.Length}");
        await Brokers.OkAsync(c, "reassign", Topic, "--to", await Brokers.IdsOfAsync(c, replicas));
        await UntilWhySaysAsync(c, "all replicas are in sync");
        await Brokers.OkAsync(c, "elect", Topic);
        await Brokers.ProduceAsync(c, Topic, ["before the election"]);
    }

    private static async Task FailOverAndStopAllAsync(SkepCluster c, Daemon leader)
    {
        await leader.KillAsync();
        await UntilWhySaysAsync(c, "has an out-of-sync replica");
        await Brokers.ProduceAsync(c, Topic, ["after the election"]);
        await Task.WhenAll(c.Daemons.Where(static daemon => daemon.Runs).Select(static daemon => daemon.KillAsync()));
    }

    private static async Task AssertNothingIsLostAsync(SkepCluster c)
    {
        await UntilWhySaysAsync(c, "all replicas are in sync");
        await Brokers.ProduceAsync(c, Topic, ["recovered"]);
        Assert.Equal(["before the election", "after the election", "recovered"], await Brokers.ConsumeAsync(c, Topic));
    }

    private static Task UntilWhySaysAsync(SkepCluster c, string text) => Wait.Until(
        $"why says '{text}'",
        async () => (await Brokers.CtlAsync(c, null, "why", Topic)).Output.Contains(text, StringComparison.Ordinal),
        async () => (await Brokers.CtlAsync(c, null, "why", Topic)).Output + await c.LogsAsync());
}
