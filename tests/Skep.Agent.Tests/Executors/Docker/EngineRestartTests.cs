using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Tasks;
using Skep.TestEngine;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The engine goes and comes back while tasks run on it. It has an engine of its own, since others would fall with it.</summary>
[Needs(Need.Docker)]
public sealed class EngineRestartTests : IDisposable
{
    private readonly List<(TaskState State, string Err)> _moves = [];
    private readonly SemaphoreSlim _moved = new(0);

    public void Dispose() => _moved.Dispose();

    [Theory]
    [InlineData(false, 7)]
    [InlineData(false, 0)]
    [InlineData(true, 7)]
    public async Task A_task_that_ended_while_the_engine_was_away_is_reported_as_failed_when_it_is_back(bool killed, int exitCode)
    {
        await using DockerEngine engine = await DockerEngine.StartAsync();
        await using var run = new DockerRun(engine);
        SwarmTask task = Shell($"trap 'exit {exitCode}' TERM; while :; do sleep 0.1; done");
        using TaskManager manager = Manage(run, task);
        await UntilAsync(TaskState.Running);
        await (killed ? engine.KillAsync() : engine.StopAsync());
        await engine.StartAgainAsync();
        await UntilAsync(TaskState.Failed);
        Assert.Single(await engine.ContainersAsync());
        await manager.RemoveAsync(Within());
        Assert.Empty(await engine.ContainersAsync());
    }

    [Fact]
    public async Task A_task_assigned_while_the_engine_is_away_waits_for_it_and_runs_once()
    {
        await using DockerEngine engine = await DockerEngine.StartAsync();
        await using var run = new DockerRun(engine);
        await engine.KillAsync();
        using TaskManager manager = Manage(run, Shell("sleep 1000"));
        await UntilAsync(m => m.State == TaskState.Preparing && m.Err.Contains("is not responding", StringComparison.Ordinal));
        await engine.StartAgainAsync();
        await UntilAsync(TaskState.Running);
        Assert.Single(await engine.ContainersAsync());
        await manager.RemoveAsync(Within());
    }

    private TaskManager Manage(DockerRun run, SwarmTask task)
    {
        task.Status.State = TaskState.Accepted;
        task.Status.Timestamp = new Timestamp();
        return new(task, run.Controller(task), null, OnMovedAsync, static (_, _) => default, TimeProvider.System, NullLogger.Instance);
    }

    private ValueTask OnMovedAsync(TaskManager manager, TaskStatus status)
    {
        lock (_moves)
        {
            _moves.Add((status.State, status.Err));
        }

        _moved.Release();
        return ValueTask.CompletedTask;
    }

    private Task UntilAsync(TaskState state) => UntilAsync(m => m.State == state);

    private async Task UntilAsync(Func<(TaskState State, string Err), bool> wanted)
    {
        while (true)
        {
            lock (_moves)
            {
                if (_moves.Any(wanted))
                {
                    return;
                }
            }

            if (!await _moved.WaitAsync(TimeSpan.FromSeconds(60)))
            {
                lock (_moves)
                {
                    Assert.Fail($"the task stayed at {string.Join(", ", _moves)}");
                }
            }
        }
    }
}
