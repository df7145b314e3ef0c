using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Swarmctl.Tasks;

namespace Swarmctl.Tests.Commands;

public sealed class The_progress_of_a_move
{
    private static readonly Timestamp Since = new() { Seconds = 100 };
    private static readonly Node Ready = new() { Status = new() { State = NodeStatus.Types.State.Ready } };
    private static readonly SwarmTask Running = Of("old", TaskState.Running, TaskState.Running, createdAt: 1);
    private static readonly SwarmTask Stopping = Of("old", TaskState.Shutdown, TaskState.Running, createdAt: 1);
    private static readonly SwarmTask Stopped = Of("old", TaskState.Shutdown, TaskState.Shutdown, createdAt: 1);
    private static readonly SwarmTask Rejected = Of("new", TaskState.Shutdown, TaskState.Rejected, createdAt: 101, "no such image");

    [Fact]
    public void Ends_when_the_old_task_has_stopped_and_the_new_one_runs()
    {
        SwarmTask next = Of("new", TaskState.Running, TaskState.Running, createdAt: 101);
        Assert.Equal((MoveState.InProgress, "stopping"), Progress(MoveKind.Drain, Stopping, next));
        Assert.Equal((MoveState.Done, "moved"), Progress(MoveKind.Drain, Stopped, next));
    }

    [Fact]
    public void Fails_if_the_node_is_down_and_cannot_confirm_the_stop() => Assert.Equal(
        (MoveState.Failed, "its node is down and has not confirmed that it stopped; it may still be running"),
        new MovedTask(Running, MoveKind.Stop, Since)
            .Progress(Stopping, new() { Status = new() { State = NodeStatus.Types.State.Down } }, []));

    [Fact]
    public void Of_a_drain_fails_only_when_the_old_task_has_stopped()
    {
        Assert.Equal((MoveState.InProgress, "its replacement failed: no such image"), Progress(MoveKind.Drain, Running, Rejected));
        Assert.Equal((MoveState.Failed, "stopped, and its replacement failed: no such image"), Progress(MoveKind.Drain, Stopped, Rejected));
    }

    [Fact]
    public void Of_a_rebalance_fails_with_its_replacement_but_not_with_an_earlier_one()
    {
        SwarmTask earlier = Of("new", TaskState.Shutdown, TaskState.Rejected, createdAt: 50);
        Assert.Equal((MoveState.InProgress, "waiting"), Progress(MoveKind.Rebalance, Running, earlier));
        Assert.Equal(
            (MoveState.Failed, "not moved: its replacement failed: no such image"), Progress(MoveKind.Rebalance, Running, Rejected));
    }

    private static (MoveState, string) Progress(MoveKind kind, SwarmTask old, SwarmTask other) =>
        new MovedTask(Running, kind, Since).Progress(old, Ready, [old, other]);

    private static SwarmTask Of(string node, TaskState desired, TaskState state, long createdAt, string error = "") => new()
    {
        NodeId = node,
        DesiredState = desired,
        Status = new() { State = state, Err = error },
        Meta = new() { CreatedAt = new() { Seconds = createdAt } },
    };
}
