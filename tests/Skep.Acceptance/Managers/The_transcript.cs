using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Managers;

/// <summary>
/// The guide's first steps on three managers, the leader of which is killed (-9) after each command and started again.
/// </summary>
public sealed class The_transcript
{
    [Fact]
    [Needs(Need.Docker, "redis-server")]
    public async Task Goes_through_whichever_leader_dies_between_two_commands()
    {
        Programs.Need();
        await using DockerEngine engine = await DockerEngine.StartAsync();
        await engine.ImportRedisAsync();
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3, 0, "--engine-addr", "unix://" + engine.Socket);
        await GoAsync(
            c,
            ["--image", "redis:3.0.5"],
            ["--image", "redis:3.0.6"],
            ["--image", "redis:3.0.7"],
            (task, version) => task.Spec.Container.Image.StartsWith($"redis:3.0.{version + 4}", StringComparison.Ordinal));
        await Wait.Until("its containers are gone", async () => (await engine.ContainersAsync()).Count == 0, c.LogsAsync);
    }

    private static async Task GoAsync(SkepCluster c, string[] first, string[] second, string[] third, Func<SwarmTask, int, bool> isOf)
    {
        Assert.Contains("SWMTKN-", await c.OkAsync("cluster", "inspect", "default"), StringComparison.Ordinal);

        await KilledAsync(c);
        string nodes = await c.OkAsync("node", "ls");
        Assert.Equal(3, Regex.Count(nodes, @"(?m)^[0-9a-z]{25}  node-[123] +ACCEPTED +\S+ +ACTIVE +(REACHABLE|UNREACHABLE)"));
        Assert.Single(Regex.Matches(nodes, @"REACHABLE \*"));

        await KilledAsync(c);
        await c.OkAsync(["service", "create", "--name", "redis", .. first]);

        await KilledAsync(c);
        await c.RunsAsync("redis", 1, t => isOf(t, 1));
        Assert.Matches("redis .* 1/1", await c.OkAsync("service", "ls"));

        await KilledAsync(c);
        Assert.Matches(@"Replicas +: 1/1", await c.OkAsync("service", "inspect", "redis"));

        await KilledAsync(c);
        await c.OkAsync("service", "update", "redis", "--replicas", "6");

        await KilledAsync(c);
        await c.RunsAsync("redis", 6, t => isOf(t, 1));
        await c.OkAsync(["service", "update", "redis", .. second]);

        await KilledAsync(c);
        await c.RunsAsync("redis", 6, t => isOf(t, 2));
        await CompletedAsync(c);
        await c.OkAsync(["service", "update", "redis", .. third, "--update-parallelism", "2", "--update-delay", "3s"]);

        await KilledAsync(c);
        string inspected = await c.OkAsync("service", "inspect", "redis");
        Assert.Matches(@"Update Status *\n State +: UPDATING", inspected);
        await c.RunsAsync("redis", 6, t => isOf(t, 3));
        await CompletedAsync(c);

        await KilledAsync(c);
        Assert.Matches(@"Update Status *\n State +: COMPLETED", await c.OkAsync("service", "inspect", "redis"));
        await c.ReadyAsync(3);
        await c.RunsAsync("redis", 6, t => isOf(t, 3));
        await c.OkAsync("node", "drain", "node-2");

        await KilledAsync(c);
        string drained = (await c.NodeAsync("node-2")).Id;
        Assert.Matches("node-2 .* DRAIN", await c.OkAsync("node", "ls"));
        await c.RunsAsync("redis", 6, t => isOf(t, 3) && t.NodeId != drained);
        await c.OkAsync("node", "activate", "node-2");

        await KilledAsync(c);
        Assert.Matches("node-2 .* ACTIVE", await c.OkAsync("node", "ls"));
        await c.RunsAsync("redis", 6, t => isOf(t, 3));
        await c.RemoveAsync("redis");
    }

    private static Task CompletedAsync(SkepCluster c) => Wait.Until(
        "the update completes",
        async () => (await c.ServiceAsync("redis")).UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed,
        c.LogsAsync);

    // The next command goes to a survivor immediately, while the killed one starts.
    private static async Task KilledAsync(SkepCluster c)
    {
        await Task.WhenAll(c.Daemons.Select(d => c.TakesPartAsync(d, 3)));
        (await c.KillLeaderAsync()).Start();
    }
}
