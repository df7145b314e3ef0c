using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Tests.Support;
using Skep.Agent.Volumes;
using Skep.Api;

namespace Skep.Agent.Tests.Volumes;

public sealed class A_task_that_binds_a_directory
{
    private const string Source = "/srv/files";

    [Fact]
    public async Task Has_its_use_recorded_by_the_next_agent_if_the_one_that_started_it_did_not()
    {
        var bind = new Mount { Type = Mount.Types.Type.Bind, Source = Source, Target = "/files" };
        var task = new SwarmTask
        {
            Id = Ids.New(),
            ServiceId = Ids.New(),
            Slot = 1,
            Spec = new() { Container = new() { Image = "uploads", Mounts = { bind } } },
            Status = new() { State = TaskState.Assigned },
            DesiredState = TaskState.Running,
        };
        await using FakeManager manager = await FakeManager.StartAsync();
        manager.Messages.Writer.TryWrite(new() { SessionId = "s1" });
        manager.Assign(AssignmentsMessage.Types.Type.Complete, "", "1", FakeManager.Give(task));
        await using var first = new RunningAgent(manager);
        await RunUntilWatchedAsync(first, task);
        Assert.NotNull(LastUseIn(first.Directory));
        File.Delete(Path.Combine(first.Directory, "directories"));
        DateTimeOffset stoppedAt = DateTimeOffset.UtcNow;

        await using var second = new RunningAgent(manager, directory: first.Directory);
        await RunUntilWatchedAsync(second, task);

        // The service may have moved while the agent was stopped, so the time of the restart would be too late.
        Assert.InRange(Assert.NotNull(LastUseIn(first.Directory)), stoppedAt.AddHours(-1), stoppedAt);
    }

    private static async Task RunUntilWatchedAsync(RunningAgent agent, SwarmTask task)
    {
        await agent.Executor.Calls.UntilAsync(call => call == $"wait {task.Id}", "the watch over the running task");
        await agent.StopAsync();
    }

    private static DateTimeOffset? LastUseIn(string directory) =>
        new DirectoryUses(directory, TimeProvider.System, NullLogger.Instance).LastUseOf(Source)?.ToDateTimeOffset();
}
