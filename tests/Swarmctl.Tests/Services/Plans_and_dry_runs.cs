using Google.Protobuf;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class Plans_and_dry_runs : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        _manager.Control.AddService(3, "3.0.7", "");
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task A_dry_run_prints_the_managers_plan_and_changes_nothing()
    {
        SpecPlan plan = _manager.Plans.Result = new()
        {
            Name = "redis",
            Warnings = { new SpecProblem { Message = "careful" } },
            Changes = { new FieldChange { Field = "task.container.image", From = "redis:3.0.7", To = "redis:4" } },
            ReplacesTasks = true,
            Fit = new() { WantedTasks = 3, FittingTasks = 3 },
        };

        Assert.Equal(
            (0, "Service redis would be updated, and its tasks replaced.\n  task.container.image: redis:3.0.7 → redis:4\n"
                + "3 of 3 tasks fit.\n",
                "Warning: careful\n"),
            await RunAsync("service update redis --image redis:4 --dry-run"));
        Assert.Equal(plan, JsonParser.Default.Parse<SpecPlan>((await RunAsync("service update redis --dry-run --format json")).Output));
        Assert.Empty(_manager.Control.Changes);
    }

    [Theory]
    [InlineData("", "Error: first\nError: second\n")]
    [InlineData(" --dry-run", "Error: a.b: first\nError: second\n")]
    public async Task All_errors_are_printed(string flag, string errors)
    {
        _manager.Plans.Result = new()
        {
            Errors = { new SpecProblem { Field = "a.b", Message = "first" }, new SpecProblem { Message = "second" } },
        };

        (int exitCode, _, string printed) = await RunAsync("service create --name web --image nginx" + flag);

        Assert.Equal((255, errors), (exitCode, printed));
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task Without_the_call_a_dry_run_is_computed_locally()
    {
        _manager.Why.Fit = new() { WantedTasks = 5, FittingTasks = 5 };

        (int exitCode, string output, string errors) = await RunAsync("service update redis --replicas 5 --dry-run");
        Assert.Equal((0, "Service redis would be updated.\n  replicated.replicas: 3 → 5\n5 of 5 tasks fit.\n"), (exitCode, output));
        Assert.StartsWith("Warning: the manager does not support plans", errors, StringComparison.Ordinal);

        (exitCode, _, errors) = await RunAsync("service create --name a.b --image nginx --dry-run");
        Assert.Equal(255, exitCode);
        Assert.EndsWith("Error: annotations.name: name must be valid as a DNS name component\n", errors, StringComparison.Ordinal);
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task The_list_of_services_shows_the_managers_counts()
    {
        _manager.Lists.Result = new() { ServiceId = RedisCluster.ServiceId, RunningTasks = 2, LostTasks = 1, Crashes = 4 };

        Assert.Contains(" 2/3 (1 lost, unstable: 4 crashes)\n", (await RunAsync("service ls")).Output, StringComparison.Ordinal);
    }

    private async Task<(int ExitCode, string Output, string Errors)> RunAsync(string command)
    {
        CommandResult result = await _manager.RunAsync(command.Split(' '));
        return (result.ExitCode, result.Output, result.Errors);
    }
}
