namespace Skep.Acceptance.Managers;

public sealed class A_manager_from_a_disk_snapshot
{
    [Fact]
    public async Task Says_so_catches_up_and_then_replaces_a_manager_that_fails()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        Daemon leader = await c.LeaderAsync();
        c.Ask(leader);
        Daemon[] followers = [.. c.Daemons.Where(daemon => daemon != leader)];
        (Daemon old, string snapshot) = (followers[0], Path.Combine(c.Directory, "snapshot"));
        await RestartAsync($"cp -a {old.StateDirectory} {snapshot}");
        await CreateNetworkAsync("before");
        await c.CaughtUpAsync();

        await RestartAsync($"rm -r {old.StateDirectory}; mv {snapshot} {old.StateDirectory}");

        await Wait.Until("it has recovered", () => old.Log.Contains("group 1: this member has caught up", StringComparison.Ordinal));
        Assert.Contains("lacks entries that it had acknowledged", old.Log, StringComparison.Ordinal);
        await c.ReachableAsync(3);
        await followers[1].KillAsync();
        await c.WrittenAsync(() => CreateNetworkAsync("after"));
        Assert.Contains("before", await c.OkAsync("network", "ls"), StringComparison.Ordinal);

        Task CreateNetworkAsync(string name) => c.OkAsync("network", "create", "--name", name);

        async Task RestartAsync(string whileOff)
        {
            await old.KillAsync();
            _ = (await Shell.RunAsync("sh", ["-ec", whileOff])).Ok;
            old.Start();
            await c.ReachableAsync(3);
        }
    }
}
