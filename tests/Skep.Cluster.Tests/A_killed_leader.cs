using Skep.Coordination.Client;

namespace Skep.Cluster.Tests;

public sealed class A_killed_leader(SharedCluster fixture) : ClusterTest(fixture)
{
    [Fact]
    public async Task Loses_no_task_record_or_znode_and_is_named_by_the_status_until_it_returns()
    {
        // On a busy machine the restart may take longer than three default heartbeats, after which the node's task is replaced.
        await Cluster.OkAsync("cluster", "update", "default", "--heartbeatperiod", "2m");
        await Cluster.CreateAsync("survivor", "exec sleep 100000", "--replicas", "3");
        int[] processes = [.. (await Cluster.RunsAsync("survivor", 3)).Select(static t => t.Status.Container.Pid)];
        await CreateTopicAsync("survivors");
        await StreamsAsync(["streams", "produce", "survivors"], "before\n");
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(AddressesOf("--coordination"));
        await client.CreateAsync("/survivor", "before"u8.ToArray());

        Daemon killed = await Cluster.KillLeaderAsync();
        try
        {
            await Cluster.WrittenAsync(() => Cluster.OkAsync("service", "update", "survivor", "--label-add", "after=kill"));
            await StreamsAsync(["streams", "produce", "survivors"], "after\n");

            Assert.Equal("before\nafter\n", await StreamsAsync(["streams", "consume", "survivors"]));
            await Wait.Until("the znode is read", async () => (await client.GetDataAsync("/survivor")).Data.Span.SequenceEqual("before"u8));
            await Wait.Until(
                "the status names the manager",
                async () => (await Cluster.CtlAsync("cluster", "status")).Output.Split('\n')
                    .Any(line => line.Contains(killed.Name) && line.Contains("unreachable", StringComparison.OrdinalIgnoreCase)),
                async () => (await Cluster.CtlAsync("cluster", "status")).Output);
        }
        finally
        {
            await Cluster.ReturnAsync(killed, managers: 3);
            await Cluster.ReadyAsync(3);
        }

        Assert.All(processes, static pid => Assert.True(Posix.Runs(pid)));
    }
}
