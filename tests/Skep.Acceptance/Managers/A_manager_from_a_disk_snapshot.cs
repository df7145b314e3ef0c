using Grpc.Net.Client;

namespace Skep.Acceptance.Managers;

public sealed class A_manager_from_a_disk_snapshot
{
    private const int MaxAttempts = 3;

    [Fact]
    public async Task Says_so_catches_up_and_then_replaces_a_manager_that_fails()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);

        // Only the leader that got its acknowledgments can show it the loss, and a busy machine may elect another meanwhile.
        Daemon? old = null;
        for (int attempt = 1; old is null && attempt <= MaxAttempts; attempt++)
        {
            old = await ReturnToSnapshotAsync(c, $"before-{attempt}");
        }

        Assert.True(old is not null, $"the leader has changed in each of {MaxAttempts} attempts");
        await Wait.Until(
            "it has recovered", () => Task.FromResult(old.Log.Contains("group 1: this member has caught up", StringComparison.Ordinal)),
            c.LogsAsync);
        await c.ReachableAsync(3);
        Daemon[] others = [.. c.Daemons.Where(daemon => daemon != old)];
        c.Ask(others[0]);
        await others[1].KillAsync();
        await c.WrittenAsync(() => c.OkAsync("network", "create", "--name", "after"));
        Assert.Contains("before-1", await c.OkAsync("network", "ls"), StringComparison.Ordinal);
    }

    /// <returns>The follower that has noticed its loss; null if there was an election first.</returns>
    private static async Task<Daemon?> ReturnToSnapshotAsync(SkepCluster c, string name)
    {
        Daemon leader = await c.LeaderAsync();
        c.Ask(leader);
        using GrpcChannel channel = SkepCluster.ChannelTo(leader.Socket);
        ulong term = await TermAsync();
        (Daemon old, string snapshot) = (c.Daemons.First(daemon => daemon != leader), Path.Combine(c.Directory, name));
        await RestartAsync($"cp -a {old.StateDirectory} {snapshot}");

        // Without the third manager, the write commits only once this one has acknowledged it.
        Daemon third = c.Daemons.Single(daemon => daemon != leader && daemon != old);
        third.Signal(Posix.Stop);
        await c.WrittenAsync(() => c.OkAsync("network", "create", "--name", name));
        third.Signal(Posix.Continue);

        await RestartAsync($"rm -r {old.StateDirectory}; mv {snapshot} {old.StateDirectory}");

        await Wait.Until("it notices, or there is an election", async () => await TermAsync() != term || HasNoticed(), c.LogsAsync);
        await c.CaughtUpAsync();
        return HasNoticed() ? old : null;

        bool HasNoticed() => old.Log.Contains("lacks entries that it had acknowledged", StringComparison.Ordinal);

        int Registrations() => old.Log.AsSpan().Count("registered with manager");

        async Task<ulong> TermAsync() => (await new Skep.V1.Managers.ManagersClient(channel).StatusAsync(new())).Term;

        async Task RestartAsync(string whileOff)
        {
            await old.KillAsync();
            _ = (await Shell.RunAsync("sh", ["-ec", whileOff])).Ok;
            int registrations = Registrations();
            old.Start();
            await Wait.Until("it has started", () => Task.FromResult(Registrations() > registrations), c.LogsAsync);
            await c.ReachableAsync(3);
        }
    }
}
