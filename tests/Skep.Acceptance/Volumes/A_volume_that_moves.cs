using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Volumes;

public sealed class A_volume_that_moves(A_volume_that_moves.ThreeManagers fixture) : IClassFixture<A_volume_that_moves.ThreeManagers>
{
    [Fact]
    public async Task Arrives_although_the_leader_dies_while_its_task_stops()
    {
        (LanCluster c, LanNode source, LanNode target) = await FollowersAsync();
        CountingService service = await CountingService.StartAsync(c, "failover", source);
        Task<Said> move = null!;
        Daemon killed = null!;

        await service.WhileStoppingAsync(
            source,
            () => Task.FromResult(move = c.Skep.CtlAsync(source.Daemon, "volume", "move", "failover", target.Name)),
            async () => killed = await c.Skep.KillLeaderAsync());

        Assert.Contains($"swarmctl volume rm failover --node {source.Name}", (await move).Ok, StringComparison.Ordinal);
        await service.HasLostNothingOnAsync(target);
        Assert.Equal(File.ReadAllBytes(service.FileOn(source, "filler")), File.ReadAllBytes(service.FileOn(target, "filler")));
        await c.Skep.ReturnAsync(killed, 3);
        await c.RemoveAsync("failover");
    }

    [Fact]
    public Task Stays_in_use_on_its_node_when_the_target_freezes() => StaysAsync(
        "frozen", static n => Task.Run(() => n.Daemon.Signal(Posix.Stop)), static n => Task.Run(() => n.Daemon.Signal(Posix.Continue)));

    [Fact]
    public Task Stays_in_use_on_its_node_when_the_target_is_partitioned() =>
        StaysAsync("partitioned", static n => n.Machine.DisconnectAsync(), static n => n.Machine.ReconnectAsync());

    [Fact]
    public async Task Stays_in_use_on_its_node_when_the_disk_of_the_target_is_full()
    {
        (LanCluster c, LanNode source, LanNode target) = await FollowersAsync();
        CountingService service = await CountingService.StartAsync(c, "full", source);
        SwarmTask task = await service.CountsOnAsync(source);
        string disk = service.DirectoryOn(target);

        await target.Machine.RunAsync($"mkdir -p {disk} && mount -t tmpfs -o size=2m tmpfs {disk}");
        Assert.Contains("not enough disk space", (await MoveAsync()).Errors, StringComparison.Ordinal);
        Assert.Equal(task.Id, (await service.CountsOnAsync(source)).Id);
        await target.Machine.RunAsync($"umount {disk}");
        await c.Skep.OkAsync("volume", "rm", "full", "--node", target.Name);

        // This time it fills up during the last pass.
        await target.Machine.RunAsync($"mkdir -p {disk} && mount -t tmpfs -o size=5m tmpfs {disk}");
        await service.WhileStoppingAsync(
            source, () => MoveAsync("--detach"), () => File.WriteAllBytesAsync(service.FileOn(source, "more"), new byte[5_000_000]));

        await CountingService.NamesFailureAsync(c, "volume full .* failed.*(No space left on device|not enough disk space)");
        await service.HasLostNothingOnAsync(source);
        await target.Machine.RunAsync($"umount {disk}");
        await c.RemoveAsync("full");

        Task<Said> MoveAsync(params string[] flags) => c.Skep.CtlAsync(["volume", "move", "full", target.Name, .. flags]);
    }

    private async Task StaysAsync(string name, Func<LanNode, Task> fail, Func<LanNode, Task> recover)
    {
        (LanCluster c, LanNode source, LanNode target) = await FollowersAsync();
        CountingService service = await CountingService.StartAsync(c, name, source);
        try
        {
            await service.WhileStoppingAsync(
                source,
                () => c.Skep.OkAsync("volume", "move", name, target.Name, "--detach"),
                () => fail(target));

            await c.UntilPrintsAsync($"volume {name} .* failed", "volume", "operations");
            await service.CountsOnAsync(source);
        }
        finally
        {
            await recover(target);
        }

        await c.Skep.ReadyAsync(3);
        await CountingService.NamesFailureAsync(c, $"volume {name} .* failed.*node {target.Name} (is down|did not respond)");
        await service.HasLostNothingOnAsync(source);
        Assert.Matches($"{name} +{target.Name} .* incomplete", await c.Skep.OkAsync("volume", "ls"));
        await c.RemoveAsync(name);
    }

    private async Task<(LanCluster Cluster, LanNode Source, LanNode Target)> FollowersAsync()
    {
        LanCluster c = await fixture.GetAsync();

        // The previous test's fault may have caused an election, after which nodes are unknown for a moment.
        await c.Skep.ReachableAsync(3);
        Daemon leader = await c.Skep.LeaderAsync();
        c.Skep.Ask(leader);
        await c.Skep.ReadyAsync(3);
        return (c, c.Nodes.First(n => n.Daemon != leader), c.Nodes.Last(n => n.Daemon != leader));
    }

    public sealed class ThreeManagers : LanFixture
    {
        private protected override int Managers => 3;

        private protected override Task PrepareAsync(LanCluster cluster) => Task.CompletedTask;
    }
}
