using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Tests.Support;

namespace Skep.Agent.Tests.Session;

public sealed class An_engine_that_hangs
{
    [Fact]
    public async Task Does_not_keep_the_node_from_registering_again()
    {
        await using FakeManager manager = await FakeManager.StartAsync();
        manager.Messages.Writer.TryWrite(new() { SessionId = "s1" });
        await using var agent = new RunningAgent(manager);
        await agent.Agent.Ready.WaitAsync(FakeManager.Timeout);

        agent.Executor.Responding = new TaskCompletionSource().Task;
        agent.TlsInfo = new();
        agent.Agent.RefreshDescription();

        await manager.Sessions.CountAsync(2);
        Assert.Equal("1.0", manager.Sessions.All[1].Description.Engine.EngineVersion);
    }

    [Fact]
    public async Task Shows_in_the_status_of_a_running_task_until_it_responds_again()
    {
        await using FakeManager manager = await FakeManager.StartAsync();
        manager.Messages.Writer.TryWrite(new() { SessionId = "s1" });
        await using var agent = new RunningAgent(manager);
        agent.Executor.OnCall = static (call, _, _) =>
            call is "wait" or "check" ? throw new TaskTemporaryException("no response") : Task.CompletedTask;
        var task = new SwarmTask { Id = "t1", Spec = new() { Container = new() }, DesiredState = TaskState.Running };
        manager.Assign(AssignmentsMessage.Types.Type.Complete, "", "1", FakeManager.Give(task));
        await manager.Reports.UntilAsync(static r => r.Updates.Any(static u => u.Status.Err == "no response"), "the error");
        IReadOnlyList<UpdateTaskStatusRequest> before = manager.Reports.All;

        agent.Executor.OnCall = static (_, _, _) => Task.CompletedTask;

        await manager.Reports.UntilAsync(
            r => !before.Contains(r, ReferenceEqualityComparer.Instance)
                && r.Updates.Any(static u => u.Status is { State: TaskState.Running, Err: "" }),
            "a report without the error");
    }
}
