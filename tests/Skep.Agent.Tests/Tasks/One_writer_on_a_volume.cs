using Docker.Swarmkit.V1;
using Skep.Agent.Tasks;
using Skep.Agent.Tests.Support;
using Skep.Api;
using Kind = Docker.Swarmkit.V1.AssignmentsMessage.Types.Type;

namespace Skep.Agent.Tests.Tasks;

public sealed class One_writer_on_a_volume
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_task_starts_only_when_the_one_that_it_replaces_has_stopped(bool isStillAssigned)
    {
        await using FakeManager manager = await FakeManager.StartAsync();
        manager.Messages.Writer.TryWrite(new() { SessionId = "s1" });
        await using var agent = new RunningAgent(manager);
        var stopped = new TaskCompletionSource();
        agent.Executor.OnCall = (call, _, ct) => call is "shutdown" or "remove" ? stopped.Task.WaitAsync(ct) : Task.CompletedTask;
        SwarmTask old = Of("db", 1, TaskState.Running, TaskState.Assigned), next = Of("db", 1, TaskState.Running, TaskState.Assigned);
        manager.Assign(Kind.Complete, "", "1", FakeManager.Give(old));
        await manager.UntilReportedAsync(old.Id, TaskState.Running);

        // What a node receives when it returns: both changes together.
        AssignmentChange stop = FakeManager.Give(new(old) { DesiredState = TaskState.Shutdown });
        manager.Assign(Kind.Complete, "", "2", isStillAssigned ? [FakeManager.Give(next), stop] : [FakeManager.Give(next)]);

        await manager.Reports.UntilAsync(
            report => report.Updates.Any(u => u.TaskId == next.Id && u.Status.Err.EndsWith("volume data", StringComparison.Ordinal)),
            "the reason to wait");
        Assert.DoesNotContain($"start {next.Id}", agent.Executor.Calls.All);
        stopped.SetResult();
        Assert.Empty((await manager.UntilReportedAsync(next.Id, TaskState.Running)).Err);
    }

    [Theory]
    [InlineData("db", 1, TaskState.Shutdown, TaskState.Running, true)]
    [InlineData("former", 1, TaskState.Remove, TaskState.Running, true)]
    [InlineData("db", 1, TaskState.Shutdown, TaskState.Shutdown, false)]
    [InlineData("db", 1, TaskState.Running, TaskState.Running, false)]
    [InlineData("db", 2, TaskState.Remove, TaskState.Running, false)]
    [InlineData("backup", 1, TaskState.Shutdown, TaskState.Running, false)]
    public void Tasks_that_share_a_volume_on_purpose_do_not_wait(
        string service, ulong slot, TaskState desired, TaskState state, bool waits) =>
        Assert.Equal(
            waits, VolumeWriters.WhyWait(Of("db", 1, TaskState.Running, TaskState.Ready), [Of(service, slot, desired, state)]) is not null);

    private static SwarmTask Of(string service, ulong slot, TaskState desired, TaskState state) => new()
    {
        Id = Ids.New(),
        ServiceId = service,
        ServiceAnnotations = new() { Name = service },
        Slot = slot,
        NodeId = "node",
        Spec = new() { Container = new() { Mounts = { new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data" } } } },
        Status = new() { State = state },
        DesiredState = desired,
    };
}
