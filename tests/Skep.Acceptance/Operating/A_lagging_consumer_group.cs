using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Skep.V1;

namespace Skep.Acceptance.Operating;

public sealed class A_lagging_consumer_group
{
    [Fact]
    public async Task Scales_its_service_up_and_its_topic_shows_the_latest_records()
    {
        string server = $"127.0.0.1:{Ports.Free()}";
        await using SkepCluster c =
            await SkepCluster.StartManagersAsync(1, 0, "--streams", server, "--streams-peers", $"127.0.0.1:{Ports.Free()}");
        string[] create = ["streams", "create", "orders", "--partitions", "1", "--server", server];
        await Wait.Until("the broker takes a topic", async () => (await c.CtlAsync(create)).Exit == 0);
        await c.OkAsync("streams", "reset", "billing", "--topic", "orders", "--to", "0", "--server", server);
        string records = string.Concat(Enumerable.Range(0, 250).Select(static i => $"order {i}\n"));
        _ = (await c.CtlWithInputAsync(records, "streams", "produce", "orders", "--server", server)).Ok;

        await c.CreateAsync("billing", "exec sleep 1000", "--autoscale", "max=5,lag=100,group=billing");
        await c.RunsAsync("billing", 3);
        Assert.Contains("the lag of group billing is 250", await c.OkAsync("service", "why", "billing"));
        Assert.Contains("(autoscaler)", await c.OkAsync("service", "history", "billing", "--format", "json"));
        Assert.Contains("is autoscaled from 1 to 5", (await c.CtlAsync("service", "scale", "billing=2")).Errors);
        Assert.Contains("3 tasks would be left without a node", (await c.CtlAsync("node", "drain", "node-1", "--dry-run")).Errors);

        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var streams = new StreamsOverview.StreamsOverviewClient(channel);
        Assert.Equal(250, (await streams.GroupsAsync(new())).Rows[0].Lag);
        Assert.Equal(
            Enumerable.Range(230, 20).Reverse().Select(static i => $"order {i}"),
            (await streams.RecordsAsync(new() { Topic = "orders" })).Records.Select(static r => r.Value.ToStringUtf8()));
        await Wait.Until("the topic has a rate", async () => (await streams.TopicsAsync(new())).Rows[0].HasRecordsPerSecond);
    }
}
