using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Executors;
using Skep.Agent.Tasks;
using Skep.Agent.Tests.Support;
using Skep.Api;

namespace Skep.Agent.Tests.Tasks;

public sealed class A_start_that_keeps_failing
{
    private const string Error = "waiting for the network's bridge";

    private readonly FakeTimeProvider _time = new();
    private readonly FakeExecutor _executor = new();

    [Fact]
    public async Task Is_stopped_and_fails_with_its_last_error_after_the_limit()
    {
        DateTimeOffset began = _time.GetUtcNow();

        TaskStatus status = await RunAsync(Error, "start");

        Assert.Equal((TaskState.Failed, $"the start timed out: {Error}"), (status.State, status.Err));
        Assert.True(status.Timestamp.ToDateTimeOffset() - began >= StartLimit.Limit);
        Assert.Equal("shutdown t", _executor.Calls.All[^1]);
    }

    [Fact]
    public async Task Is_not_declared_ended_while_its_runtime_cannot_stop_it() =>
        Assert.Equal(TaskState.Starting, (await RunAsync(Error, "start", "shutdown")).State);

    [Fact]
    public async Task Keeps_the_whole_start_period_of_its_health_check() =>
        Assert.Equal(TaskState.Starting, (await RunAsync(TaskErrors.NotHealthyYet, "start")).State);

    // Returns the status at its end, or after 50 calls.
    private async Task<TaskStatus> RunAsync(string error, params string[] failingCalls)
    {
        _executor.OnCall = (call, _, _) => failingCalls.Contains(call) ? throw new TaskTemporaryException(error) : Task.CompletedTask;
        var task = new SwarmTask { Id = "t", Status = new() { State = TaskState.Starting }, DesiredState = TaskState.Running };
        IController controller = _executor.CreateController(task, null!);
        using var manager = new TaskManager(
            task, controller, null, static (_, _) => default, static (_, _) => default, _time, NullLogger.Instance);
        while (manager.Current.Status.State == TaskState.Starting && _executor.Calls.All.Count < 50)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }
        await manager.CloseAsync();
        return manager.Current.Status;
    }
}
