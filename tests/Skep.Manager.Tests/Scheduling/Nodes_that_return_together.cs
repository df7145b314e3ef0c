using Docker.Swarmkit.V1;
using Skep.Manager.Scheduling;
using Skep.Store;
using Skep.TestObjects;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Scheduling;

public sealed class Nodes_that_return_together
{
    private static readonly TimeSpan Now = TimeSpan.FromSeconds(100);

    [Fact]
    public void Get_tasks_when_two_thirds_of_them_are_back()
    {
        Node[] nodes = [.. Enumerable.Range(0, 6).Select(static n => Away($"n{n}"))];
        var returning = new ReturningNodes(nodes);

        Assert.All(nodes[..3], node => Assert.True(returning.Delay(Back(node), areTasksPending: true, Now)));
        Assert.Empty(returning.TakeDue(Now));
        returning.Delay(Back(nodes[3]), areTasksPending: true, Now);

        Assert.Equal(["n0", "n1", "n2", "n3"], returning.TakeDue(Now).Select(static c => c.Object.Id).Order());
        Assert.Null(returning.DueAt);
    }

    [Fact]
    public void Wait_for_the_others_no_longer_than_a_heartbeat_period()
    {
        var returning = new ReturningNodes([Away("a"), Away("b")]);

        returning.Delay(Back(Away("a")), areTasksPending: true, Now);

        Assert.Equal(Now + ReturningNodes.MaxDelay, returning.DueAt);
        Assert.Single(returning.TakeDue(Now + ReturningNodes.MaxDelay));
    }

    [Fact]
    public void Do_not_wait_for_nodes_that_left_for_another_reason_or_were_removed()
    {
        var returning = new ReturningNodes([Away("a"), Away("b", "long dead"), Away("c")]);

        returning.Delay(new(StoreChangeKind.Remove, Away("c"), null), areTasksPending: true, Now);
        returning.Delay(Back(Away("a")), areTasksPending: true, Now);

        Assert.Single(returning.TakeDue(Now));
    }

    [Fact]
    public void Do_not_wait_if_no_task_is_pending() =>
        Assert.False(new ReturningNodes([Away("a"), Away("b")]).Delay(Back(Away("a")), areTasksPending: false, Now));

    [Fact]
    public void Stop_waiting_when_the_next_one_returns_after_the_last_pending_task_has_gone()
    {
        var returning = new ReturningNodes([Away("a"), Away("b")]);
        returning.Delay(Back(Away("a")), areTasksPending: true, Now);

        returning.Delay(Back(Away("b")), areTasksPending: false, Now);

        Assert.Equal("a", Assert.Single(returning.TakeDue(Now)).Object.Id);
    }

    [Fact]
    public void Get_no_tasks_if_they_leave_again_while_they_wait()
    {
        var returning = new ReturningNodes([Away("a"), Away("b")]);
        returning.Delay(Back(Away("a")), areTasksPending: true, Now);

        Assert.False(returning.Delay(new(StoreChangeKind.Update, Away("a"), A.Node("a")), areTasksPending: true, Now));

        Assert.Empty(returning.TakeDue(Now + ReturningNodes.MaxDelay));
    }

    [Fact]
    public void Stop_waiting_when_the_move_of_a_volume_needs_one_of_them()
    {
        var returning = new ReturningNodes([Away("a"), Away("b")]);
        returning.Delay(Back(Away("a")), areTasksPending: true, Now);
        var successor = new SwarmTask
        {
            NodeId = "a",
            DesiredState = TaskState.Ready,
            Annotations = new() { Labels = { ["skep.replaces"] = "predecessor,volume,stop-first" } },
        };

        returning.Delay(new(StoreChangeKind.Create, successor, null), areTasksPending: true, Now);

        Assert.Single(returning.TakeDue(Now));
    }

    private static Node Away(string id, string why = "cut off") =>
        A.Node(id).With(n => n.Status = new() { State = State.Down, Message = why });

    private static StoreChange Back(Node away) => new(StoreChangeKind.Update, A.Node(away.Id), away);
}
