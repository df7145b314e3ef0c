using System.Text.Json;
using Confluent.Kafka;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Coordination.Client;
using Skep.V1;

namespace Skep.Acceptance.Managers;

/// <summary>The reads behind the console's pages, from real managers with real clients.</summary>
public sealed class Rows_that_managers_list
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_command_of_a_fix_does_what_its_request_does_and_the_next_leader_remembers_it()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(managers: 3);
        await c.CreateAsync("web", "exec sleep 1000", "--memory-reservation", "900t", "--constraint", "node.labels.disk==ssd");
        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var request = new FixesRequest { ServiceId = (await c.ServiceAsync("web")).Id };
        Fix? fix = null;
        await Wait.Until("a fix is offered", async () =>
            (fix = (await new Why.WhyClient(channel).FixesAsync(request, cancellationToken: Ct)).Fixes.FirstOrDefault()) is not null);

        await c.OkAsync([.. fix!.Command.Split(' ').Skip(1).Select(word => word.Trim('\''))]);
        Assert.Equal(fix.UpdateService.Spec, (await c.ServiceAsync("web")).Spec);
        await c.RunsAsync("web", 1);
        await c.OkAsync("service", "update", "web", "--replicas", "0", "--label-add", "note=a\u001b[2Jb");
        await Wait.Until("no task is left to strand on the leader", async () => (await c.TasksAsync("web")).Count == 0);
        await c.CaughtUpAsync();
        await c.KillLeaderAsync();
        await c.LeaderAsync();

        string history = await c.OkAsync("service", "history", "web");
        Assert.Matches(@"(?s)labels.note: \(none\) -> a \[2Jb.*constraints: node.labels.disk==ssd -> \(none\).*900 TiB.*created", history);
        using var json = JsonDocument.Parse(await c.OkAsync("service", "history", "web", "--format", "json"));
        Assert.Equal("SERVICE_CREATED", json.RootElement.GetProperty("rows").EnumerateArray().Last().GetProperty("kind").GetString());
    }

    [Fact]
    public async Task Coordination_shows_only_what_anyone_may_read()
    {
        string address = $"127.0.0.1:{Ports.Free()}";
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0, flags: ["--coordination", address]);
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(address, Ct);
        await client.AddAuthAsync(AuthInfo.Digest("ann", "secret"), Ct);
        await client.CreateAsync("/app", new byte[20_000], acl: [.. Acls.Open, .. Acls.CreatorAll], ct: Ct);
        await client.CreateAsync("/app/lock", mode: CreateMode.Ephemeral, ct: Ct);
        await client.CreateAsync("/app/closed", "secret"u8.ToArray(), acl: Acls.CreatorAll, ct: Ct);
        await client.CreateAsync("/app/closed/child", ct: Ct);
        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var overview = new CoordinationOverview.CoordinationOverviewClient(channel);
        async Task<ZnodeRows> BrowseAsync(string path) => await overview.BrowseAsync(new() { Path = path }, cancellationToken: Ct);

        ZnodeRows app = await BrowseAsync("/app");
        var closed = new ZnodeRow { Name = "closed", Path = "/app/closed" };
        Assert.Equal((16 * 1024, 20_000u, 2u, closed), (app.Data.Length, app.Znode.DataBytes, app.Total, app.Rows[0]));
        Assert.Equal(["world:anyone:cdrwa", "digest:ann:x:cdrwa"], app.Acl);
        Assert.Equal(new ZnodeRows { Znode = closed }, await BrowseAsync(closed.Path));
        Assert.Equal(app.Znode, (await BrowseAsync("")).Rows[0]);
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(() => BrowseAsync("/missing"))).StatusCode);

        CoordinationSessionRow session = (await overview.SessionsAsync(new() { Search = "ann" }, cancellationToken: Ct)).Rows.Single();
        Assert.Equal((app.Rows[1].EphemeralOwner, 1u), (session.Id, session.Ephemerals));
        Assert.Equal(["ip:127.0.0.1", "digest:ann"], session.Identities);
        await Wait.Until("the status has the address", async () =>
            await overview.StatusAsync(new(), cancellationToken: Ct) is { Ephemerals: 1, Addresses: [var only] } && only == address);
    }

    [Fact]
    public async Task Streams_show_brokers_sizes_and_consumer_groups()
    {
        string address = $"127.0.0.1:{Ports.Free()}";
        await using SkepCluster c = await SkepCluster.StartAsync(
            workers: 0, flags: ["--streams", address, "--streams-peers", $"127.0.0.1:{Ports.Free()}"]);
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>([new("bootstrap.servers", address)]).Build();
        DeliveryResult<Null, string> sent = await producer.ProduceAsync("orders", new() { Value = "one" }, Ct);
        using IConsumer<Null, string> consumer =
            new ConsumerBuilder<Null, string>([new("bootstrap.servers", address), new("group.id", "billing")]).Build();
        consumer.Commit([sent.TopicPartitionOffset]);
        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var overview = new StreamsOverview.StreamsOverviewClient(channel);

        BrokerRow broker = Assert.Single((await overview.BrokersAsync(new(), cancellationToken: Ct)).Rows);
        Assert.Equal(("node-1", address, true), (broker.NodeName, broker.Address, broker.Alive));
        ConsumerGroupRow group = Assert.Single((await overview.GroupsAsync(new(), cancellationToken: Ct)).Rows);
        Assert.Equal(("billing", "Empty", "orders"), (group.Id, group.State, group.Topics.Single()));
        await Wait.Until("the topic has a size", async () =>
            (await overview.PartitionsAsync(new() { Topic = "orders" }, cancellationToken: Ct)).Topic.SizeBytes > 0);
    }
}
