using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Clusters;

public sealed class Silent_nodes : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync() => await _manager.StartAsync();

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Are_named_by_cluster_status_with_the_reason_and_what_to_do()
    {
        _manager.Managers.Managers.Silence = new()
        {
            SilentNodes = 7,
            TotalNodes = 10,
            Names = { "node-4", "node\u001b-5" },
            DownIn = GoDuration.Parse("9m15s"),
            Pause = new() { Length = GoDuration.Parse("30s"), EndedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start.AddMinutes(-5)) },
        };

        Assert.EndsWith(
            """

            The leader was paused or overloaded for 30s, until 5 minutes ago. That time does not count toward the nodes' heartbeat timeouts
            Silent nodes: 7 of 10 (node-4, node?-5 and 5 more)
              Most nodes became unreachable together, possibly due to a network partition. They keep their tasks and get no new ones
              They will be marked down in 9m15s. If they are really down, run swarmctl cluster mark-down

            """,
            (await _manager.RunAsync("cluster", "status")).Succeeds().Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Need_no_command_at_a_manager_that_does_not_wait_for_them()
    {
        CommandResult result = await _manager.RunAsync("cluster", "mark-down");

        Assert.Equal(255, result.ExitCode);
        Assert.Contains("marks silent nodes down automatically", result.Errors, StringComparison.Ordinal);
    }
}
