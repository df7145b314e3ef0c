using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Clusters;

/// <summary>Two of four workers are brokers. Each restart of one leaves a partition under-replicated for a time.</summary>
public sealed class An_upgrade_of_brokers : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private readonly List<string> _restarts = [];
    private TimeSpan _catchUpTime = TimeSpan.FromMinutes(1);
    private DateTimeOffset _inSyncAt;
    private uint _brokersDown;

    private bool IsCatchingUp => _manager.Clock.GetUtcNow() < _inSyncAt;

    public async ValueTask InitializeAsync()
    {
        _manager.Control.Nodes.AddRange([Worker("a"), Worker("b", isBroker: true), Worker("c"), Worker("d", isBroker: true)]);
        _manager.Managers.Managers = new() { HasQuorum = true };
        _manager.Packages.Own = new() { Digest = "new" };
        _manager.Control.OnUpdateNode = Restart;
        _manager.Streams.OnStatus = () =>
        {
            _manager.Clock.Advance(TimeSpan.FromSeconds(10));
            _manager.Streams.State = new StreamsStatus
            {
                Brokers = 2 + _brokersDown,
                UnreachableBrokers = _brokersDown,
                UnderReplicatedPartitions = _brokersDown + (IsCatchingUp ? 1U : 0),
                IsHealthy = _brokersDown == 0 && !IsCatchingUp,
            };
        };
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Restarts_a_broker_only_when_the_previous_one_has_caught_up()
    {
        (await UpgradeAsync()).Succeeds();

        Assert.Equal(["b", "d", "a, during a catch-up", "c, during a catch-up"], _restarts);
    }

    [Fact]
    public async Task Stops_at_a_broker_that_does_not_catch_up_and_continues_when_it_is_repeated()
    {
        _catchUpTime = TimeSpan.FromHours(1);

        CommandResult stopped = await UpgradeAsync();

        Assert.Equal(255, stopped.ExitCode);
        Assert.StartsWith("Error: the brokers have not recovered within 5 minutes, so restarting d could", stopped.Errors);
        Assert.Equal(["b"], _restarts);

        _manager.Clock.Advance(_catchUpTime);
        Assert.EndsWith("3 nodes were upgraded.\n", (await UpgradeAsync()).Succeeds().Output);
    }

    [Fact]
    public async Task Warns_about_a_broker_that_was_down_from_the_start_and_waits_only_for_the_others()
    {
        _brokersDown = 1;

        CommandResult result = await UpgradeAsync();

        Assert.Equal(0, result.ExitCode);
        Assert.StartsWith("Warning: some partitions are under-replicated", result.Errors);
        Assert.Equal(["b", "d"], _restarts[..2]);
    }

    [Fact]
    public async Task Warns_that_it_cannot_wait_with_a_leader_that_only_lists_the_brokers()
    {
        (_manager.Streams.OnStatus, _manager.Streams.State, _manager.Streams.Rows) = (null, null, [new BrokerRow()]);

        CommandResult result = await UpgradeAsync();

        Assert.Equal((0, 4), (result.ExitCode, _restarts.Count));
        Assert.StartsWith("Warning: the state of the brokers is unknown", result.Errors);
    }

    private static Node Worker(string name, bool isBroker = false)
    {
        var engine = new EngineDescription { Labels = { [SkepMark.EngineLabel] = "0.3.0", [PackageLabels.Installed] = "" } };
        if (isBroker)
        {
            engine.Labels[StreamsLabel.OfNode] = "yes";
        }
        return new()
        {
            Id = name,
            Spec = new(),
            Status = new() { State = NodeStatus.Types.State.Ready },
            Description = new() { Hostname = name, Engine = engine },
        };
    }

    private void Restart(Node node)
    {
        _restarts.Add(IsCatchingUp ? $"{node.Id}, during a catch-up" : node.Id);
        node.Description.Engine.Labels[PackageLabels.Installed] = node.Spec.Annotations.Labels[PackageLabels.Wanted];
        if (node.Description.Engine.Labels.ContainsKey(StreamsLabel.OfNode))
        {
            _inSyncAt = _manager.Clock.GetUtcNow() + _catchUpTime;
        }
    }

    private async Task<CommandResult> UpgradeAsync()
    {
        string package = Path.Combine(_manager.WorkingDirectory, "skep.tar.gz");
        await File.WriteAllTextAsync(package, "binaries");
        return await _manager.RunAsync("cluster", "upgrade", package);
    }
}
