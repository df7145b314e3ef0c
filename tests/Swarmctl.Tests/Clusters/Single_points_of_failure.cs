using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Clusters;

/// <summary><c>cluster status</c> of three managers.</summary>
public sealed class Single_points_of_failure : IAsyncLifetime
{
    private const string Title = "Single points of failure";

    private readonly FakeManager _manager = new();

    private List<Node> Nodes => _manager.Control.Nodes;

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Managers.Managers = new() { HasQuorum = true };
        _manager.Control.AddNodes();
        Nodes.ForEach(static node => node.Role = NodeRole.Manager);
        Label(LabelLevel.EngineLabel, $"{SkepLabels.Level}", Nodes);
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("skep.coordination.clients", "serves coordination", "--coordination 2181")]
    [InlineData(StreamsLabel.OfNode, "is a broker", "--streams 9092")]
    [InlineData(RouterLabel.OfNode, "is a router", "--router-http :80 --router-https :443")]
    public async Task Include_a_service_that_only_one_machine_runs(string label, string role, string flags)
    {
        Assert.DoesNotContain(Title, await StatusAsync(), StringComparison.Ordinal);

        Label(label, "yes", Nodes[0]);
        Assert.Contains(
            $"{Title}:\n  Only node-1 {role}. On node-2, node-3, one at a time: sudo swarmd install {flags}\n",
            await StatusAsync(),
            StringComparison.Ordinal);

        Label(label, "yes", Nodes);
        Assert.DoesNotContain(Title, await StatusAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Omit_coordination_while_a_manager_is_too_old_to_advertise_it()
    {
        Label(BuiltInService.Coordination.EngineLabel, "yes", Nodes[0]);
        Nodes[1].Description.Engine.Labels.Remove(LabelLevel.EngineLabel);

        Assert.DoesNotContain(Title, await StatusAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Include_offers_until_frameworks_can_follow_any_leader()
    {
        Label(NodeTraits.OffersLabel, "127.0.0.1:5050", Nodes[0]);
        Assert.Contains("a manager without --offers (node-2, node-3)", await StatusAsync(), StringComparison.Ordinal);

        Label(NodeTraits.OffersLabel, "127.0.0.1:5050", Nodes);
        Assert.Contains("only on the leader's machine", await StatusAsync(), StringComparison.Ordinal);

        Nodes.ForEach(static node => Label(NodeTraits.OffersLabel, $"{node.Description.Hostname}:5050", node));
        Assert.DoesNotContain(Title, await StatusAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "1,2,3")]
    [InlineData(1, "BROKER,...")]
    public async Task Include_a_topic_with_one_replica_on_any_page_of_the_list(int registeredBrokers, string target)
    {
        Label(StreamsLabel.OfNode, "yes", Nodes);
        _manager.Streams.Rows = [.. Enumerable.Range(1, registeredBrokers).Select(static id => new BrokerRow { Id = id, Alive = true })];
        _manager.Streams.AllTopics.Add(new() { Name = "down", ReplicationFactor = 1, Health = PartitionHealth.Offline });
        _manager.Streams.AllTopics.AddRange(Enumerable.Repeat(new TopicRow { Name = "safe", ReplicationFactor = 3 }, Paging.MaxLimit));
        _manager.Streams.AllTopics.Add(new() { Name = "early", ReplicationFactor = 1 });

        Assert.Contains(
            $"  Topic early has one replica. To add more: swarmctl streams reassign early --to {target}\n",
            await StatusAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Change_neither_the_check_nor_the_JSON()
    {
        CommandResult before = await _manager.RunAsync("cluster", "status", "--check", "--format", "json");

        Label(StreamsLabel.OfNode, "yes", Nodes[0]);

        Assert.Equal(before, await _manager.RunAsync("cluster", "status", "--check", "--format", "json"));
        Assert.Equal(before.ExitCode, (await _manager.RunAsync("cluster", "status", "--check")).ExitCode);
    }

    private static void Label(string name, string value, params List<Node> nodes) =>
        nodes.ForEach(node => node.Description.Engine.Labels[name] = value);

    private async Task<string> StatusAsync() => (await _manager.RunAsync("cluster", "status")).Succeeds().Output;
}
