using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary>Who asks for more than there is room for learns it at once, and the command goes on.</summary>
public sealed class Warnings_of_missing_room : IAsyncLifetime
{
    private const string Summary = "each requires 2 GiB, and the closest match (node-2) has 1.1 GiB";

    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        _manager.Control.AddService(3, "3.0.7", "");
        _manager.Why.Fit = new() { WantedTasks = 8, FittingTasks = 5, Reason = new() { Summary = Summary } };
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("service create --name web --image nginx --replicas 8", RedisCluster.ServiceId, "web")]
    [InlineData("service create --name web --image nginx --replicas 8 --format json", RedisCluster.ServiceId, "web")]
    [InlineData("service update redis --replicas 8", RedisCluster.ServiceId, "redis")]
    [InlineData("service update redis --memory-reservation 2g", RedisCluster.ServiceId, "redis")]
    [InlineData("service scale redis=8", "redis scaled to 8", "redis")]
    public async Task A_command_warns_and_goes_on(string command, string output, string name)
    {
        CommandResult result = await RunAsync(command);

        Assert.Equal((0, output + "\n"), (result.ExitCode, result.Output));
        Assert.Equal($"Warning: 3 of 8 tasks do not fit: {Summary}. More: swarmctl service why {name}\n", result.Errors);
        Assert.Single(_manager.Control.Changes);
        Assert.Equal(name == "web" ? "" : RedisCluster.ServiceId, Assert.Single(_manager.Why.Tried).ServiceId);
    }

    [Fact]
    public async Task A_warning_tells_of_tasks_that_an_update_does_not_reach()
    {
        _manager.Why.Fit!.FittingTasks = 7;
        _manager.Why.Fit.HeldTasks = 6;

        Assert.Equal(
            $"Warning: 1 of 8 tasks does not fit: {Summary}. The update waits for it, and 6 running tasks keep their old settings. "
            + "More: swarmctl service why redis\n",
            (await RunAsync("service update redis --image redis:4")).Errors);
    }

    [Fact]
    public async Task A_global_service_without_an_eligible_node_has_no_task()
    {
        _manager.Why.Fit = new() { Reason = new() { Summary = "no ready node meets node.labels.a==b" } };

        Assert.Equal(
            "Warning: no node will run a task: no ready node meets node.labels.a==b. More: swarmctl service why web\n",
            (await RunAsync("service create --name web --image nginx --mode global --constraint node.labels.a==b")).Errors);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nothing_is_said_if_all_tasks_fit_or_the_manager_cannot_tell(bool canTell)
    {
        _manager.Why.Fit = canTell ? new() { WantedTasks = 8, FittingTasks = 8 } : null;

        (await RunAsync("service create --name web --image nginx --replicas 8")).Succeeds();
        (await RunAsync("service scale redis=8")).Succeeds();
        Assert.Equal(2, _manager.Why.Tried.Count);
    }

    [Fact]
    public async Task An_update_that_leaves_the_tasks_alone_does_not_ask()
    {
        (await RunAsync("service update redis --label a=b --update-delay 5s")).Succeeds();
        Assert.Empty(_manager.Why.Tried);
    }

    [Fact]
    public async Task A_command_that_waits_tells_the_reason_at_its_end()
    {
        await RunAsync("service create --name web --image nginx --replicas 0 --detach=false");
        Assert.Empty(_manager.Why.Tried);
    }

    [Fact]
    public async Task A_refused_change_has_no_warning()
    {
        _manager.Control.AnswerStale(10);

        Assert.DoesNotContain("Warning", (await RunAsync("service scale redis=8")).Errors, StringComparison.Ordinal);
    }

    private Task<CommandResult> RunAsync(string command) => _manager.RunAsync(command.Split(' '));
}
