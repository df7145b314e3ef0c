using Docker.Swarmkit.V1;
using Skep.Coordination.Client;

namespace Skep.Acceptance.Managers;

/// <summary>Managers of the latest release and of this build that stay in one cluster for a while.</summary>
public sealed class Two_builds_in_one_cluster
{
    private readonly string[] _servers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{Ports.Free()}")];
    private int _services;

    [Fact]
    public async Task Each_leads_the_other_and_all_managers_can_go_back_to_the_earlier_one()
    {
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync("--coordination", _servers[0]);
        string token = await c.ManagerTokenAsync();
        Daemon one = c.Manager;
        Daemon two = c.JoinManager("node-2", token, "--coordination", _servers[1]);
        c.Program = Programs.Swarmd;
        Daemon three = c.JoinManager("node-3", token, "--coordination", _servers[2]);
        await c.ReachableAsync(3);
        await WorksAsync(c, one, two);

        await AgainAsync(c, one, Programs.Swarmd);
        await WorksAsync(c, one, three);
        c.Program = Release.V0_2.Swarmd;
        c.Join("worker", await c.WorkerTokenAsync());
        await c.ReadyAsync(4);

        await AgainAsync(c, one, Release.V0_2.Swarmd);
        await WorksAsync(c, one, two);

        await AgainAsync(c, three, Release.V0_2.Swarmd);
        await WorksAsync(c, one, two, three);
    }

    /// <summary>Has one of these lead, then changes something through each manager and looks whether all have the same.</summary>
    private async Task WorksAsync(SkepCluster c, params Daemon[] leaders)
    {
        while (await c.LeaderAsync() is var leader && !leaders.Contains(leader))
        {
            await AgainAsync(c, leader, leader.Program);
        }
        foreach (Daemon manager in c.Daemons.Where(d => d.Manages))
        {
            c.Ask(manager);
            string name = $"through-{manager.Name}-{++_services}";
            await c.WrittenAsync(() => c.CreateAsync(name, "exec sleep 100000"));
            await c.RunsAsync(name, 1);
            foreach (string program in (string[])[Programs.Swarmctl, Release.V0_2.Swarmctl])
            {
                string nodes = (await Shell.RunAsync(
                    program, ["node", "ls"], environment: new Dictionary<string, string> { ["SWARM_SOCKET"] = manager.Socket })).Ok;
                Assert.All(c.Daemons, d => Assert.Contains(d.Name, nodes, StringComparison.Ordinal));
                Assert.Contains("REACHABLE *", nodes, StringComparison.Ordinal);
            }
        }
        foreach (string server in _servers)
        {
            await using CoordinationClient client = await CoordinationClient.ConnectAsync(server);
            await client.CreateAsync("/job-", mode: CreateMode.PersistentSequential);
            await client.CreateAsync("/own-", mode: CreateMode.EphemeralSequential);
        }
        string[] seen = await Task.WhenAll(_servers.Select(SeenAtAsync));
        Assert.Single(seen.Distinct());
    }

    // Numbers of transactions too: they differ permanently if one member has skipped what the others applied.
    private static async Task<string> SeenAtAsync(string server)
    {
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(server);
        await client.SyncAsync("/");
        IEnumerable<string> jobs = (await client.GetChildrenAsync("/")).Children.Where(n => n.StartsWith("job-", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        return string.Join(
            '\n', await Task.WhenAll(jobs.Select(async job => $"{job} {(await client.ExistsAsync("/" + job))!.Value.Czxid:x}")));
    }

    private static async Task AgainAsync(SkepCluster c, Daemon manager, string program)
    {
        await manager.StopAsync();
        manager.Program = program;
        await c.ReturnAsync(manager, 3);
    }
}
