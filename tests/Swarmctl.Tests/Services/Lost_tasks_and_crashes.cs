using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class Lost_tasks_and_crashes : IAsyncLifetime
{
    private const string Tasks = """
        dm9q5oamai18wukmlgy4ya2bd 1 3.0.7 RUNNING RUNNING 12 node-1
        x13kns6tt8o7itpc3gologlh4 2 3.0.7 RUNNING RUNNING 24 node-2
        """;

    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        _manager.Control.AddNodes().AddCluster().AddService(2, "3.0.7", Tasks);
        _manager.Control.Nodes.Single(n => n.Id == RedisCluster.NodeIds["node-2"]).Status.State = NodeStatus.Types.State.Down;
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("service ls", @"redis:3\.0\.7 +1/2 \(1 lost\)\n")]
    [InlineData("service inspect redis", @"Replicas +: 1/2 \(1 lost\)\n(?s:.*)RUNNING +LOST +node-2\n")]
    [InlineData("service ps redis", @"node-2 +RUNNING +LOST +its node is down\n")]
    [InlineData("task ls", @"redis\.2 +RUNNING +LOST +node-2\n")]
    public async Task A_task_on_a_node_that_is_down_is_lost(string command, string expected) =>
        Assert.Matches(expected, (await _manager.RunAsync(command.Split(' '))).Succeeds().Output);

    [Theory]
    [InlineData(ServiceRow.Types.State.Failing, 2, @" 2/2 \(failing\)\n")]
    [InlineData(ServiceRow.Types.State.Failing, 1, @" 1/2\n")]
    [InlineData(ServiceRow.Types.State.Running, 2, @" 2/2\n")]
    public async Task A_full_count_does_not_hide_that_a_service_fails(ServiceRow.Types.State state, uint running, string expected)
    {
        _manager.Lists.Result = new() { ServiceId = RedisCluster.ServiceId, State = state, RunningTasks = running, DesiredTasks = 2 };

        Assert.Matches(expected, (await _manager.RunAsync("service", "ls")).Succeeds().Output);
    }

    [Fact]
    public async Task Why_shows_the_output_below_its_reason_and_passes_no_escape_sequence_on()
    {
        var reason = new Reason { Summary = "it failed: \u001b[2J", Output = { "FATAL: no host" }, Mend = "Set it." };
        _manager.Why.Service = new() { Name = "redis", Mode = "replicated", WantedTasks = 2, LostTasks = 1, Reasons = { reason } };

        Assert.Equal(
            "redis (replicated): 0 of 2 tasks running, 1 lost\n  it failed: [2J\n    | FATAL: no host\n    → Set it.\n",
            (await _manager.RunAsync("service", "why", "redis")).Succeeds().Output);
    }

    [Fact]
    public async Task Cluster_status_names_the_services_that_need_attention_the_worst_first()
    {
        static ServiceBrief Brief(string name, string state, string summary) =>
            new() { Name = name, State = state, Summary = summary, WantedTasks = 1 };
        _manager.Managers.Managers = new() { HasQuorum = true };
        _manager.Why.Cluster = new()
        {
            Services = 4,
            ServicesConverged = 1,
            TasksLost = 2,
            NodesDown = 1,
            WaitingServices =
            {
                Brief("a", "waiting", "no node"), Brief("b", "starting", ""), Brief("c", "unstable", "unstable: 3 crashes"),
                Brief("d", "waiting", "waiting, because /srv is missing"),
            },
        };

        Assert.EndsWith(
            "\nServices: 1 of 4 converged; 2 tasks lost, 1 node down\n  c (0/1) is unstable: 3 crashes\n  a (0/1) is waiting: no node\n"
                + "  d (0/1) is waiting, because /srv is missing\n",
            (await _manager.RunAsync("cluster", "status")).Succeeds().Output,
            StringComparison.Ordinal);
    }
}
