using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Api.Tests;

/// <summary>Each text here is what a release or Docker has stored or sends, so none may change.</summary>
public sealed class EncodingsTests
{
    [Fact]
    public void The_refusal_of_a_removed_node_gets_its_remedy_once()
    {
        string refusal = RemovedNode.Refusal("n1");

        Assert.Equal($"{refusal}; {RemovedNode.Remedy}", RemovedNode.WithRemedy(RemovedNode.WithRemedy(refusal)));
        Assert.Equal("no leader", RemovedNode.WithRemedy("no leader"));
    }

    [Fact]
    public void Errors_of_tasks()
    {
        Assert.Equal("task: non-zero exit (3)", TaskErrors.Exit(3));
        Assert.Equal("task: non-zero exit (137): out of memory", TaskErrors.Exit(137, TaskErrors.OutOfMemory));
        Assert.True(TaskErrors.IsOutOfMemory("task: non-zero exit (137): out of memory: it exceeded its memory limit"));
        Assert.True(TaskErrors.IsUnhealthy("task: non-zero exit (137): dockerexec: unhealthy container"));
        Assert.True(TaskErrors.NeverStarted(new() { Message = "starting", Err = "starting container failed: no such file" }));
        Assert.True(TaskErrors.IsRejectedByEnforcer(new() { Message = "task rejected by constraint enforcer" }));
        Assert.True(TaskErrors.NeedsEngineRestart("the engine's firewall rules are missing; restart the engine on this node"));

        const string Exited = "the engine at /run/docker.sock is not responding: refused; the container's process has exited";
        Assert.True(TaskErrors.IsEngineUnresponsive(Exited));
        Assert.False(TaskErrors.IsAlive(new() { State = TaskState.Running, Err = Exited }));
        Assert.True(OwnPortConflict.IsIn("port 4242: it is Skep's own port; publish another port"));
        Assert.True(TaskReplacement.IsAdvisedIn("its container differs. Replace the task: swarmctl service update web --force"));
    }

    [Fact]
    public void Messages_of_nodes_and_updates()
    {
        Assert.True(NodeMessages.IsHeld(
            new() { Status = new() { Message = "silent together with most other nodes; it keeps its tasks" } }));
        Assert.True(UpdateMessages.AwaitsPromotion(
            new() { State = UpdateStatus.Types.UpdateState.Paused, Message = "update paused for canaries: they are healthy" }));
        Assert.Equal("too many errors", UpdateMessages.CauseIn("update rolled back: too many errors"));
    }

    [Fact]
    public void Errors_of_calls()
    {
        Assert.True(CallErrors.IsOutOfSequence(Error(StatusCode.Unknown, "update out of sequence")));
        Assert.True(CallErrors.IsUnknownToDocker(Error(StatusCode.Unimplemented, "unknown service skep.v1.Why")));
        Assert.True(RemovedNode.IsRefusal("node n1 was removed from swarm"));

        const string InUse = "network a is in use by task t, which is still stopping: try again later";
        Assert.Equal(InUse, CallErrors.NetworkInUse("a", "t", isTaskStopping: true));
        Assert.True(CallErrors.IsNetworkBeingLeft(Error(StatusCode.FailedPrecondition, InUse)));
        Assert.False(CallErrors.IsNetworkBeingLeft(Error(StatusCode.FailedPrecondition, "network a is in use by task t")));
    }

    [Theory]
    [InlineData("t1,update,start-first", HandoverCause.Update, false)]
    [InlineData("t1,node-down,stop-first", HandoverCause.NodeDown, true)]
    [InlineData("t1,drain,stop-first", HandoverCause.Drain, true)]
    [InlineData("t1,rebalance,start-first", HandoverCause.Rebalance, false)]
    [InlineData("t1,volume,stop-first", HandoverCause.Volume, true)]
    public void The_label_of_a_successor(string label, HandoverCause cause, bool stopsFirst)
    {
        var task = new SwarmTask { Annotations = new() { Labels = { ["skep.replaces"] = label } } };
        var succession = new Succession("t1", cause, stopsFirst);

        Assert.Equal(succession, Succession.Of(task));
        Assert.Equal(task.Annotations, succession.ToAnnotations());
    }

    [Fact]
    public void The_level_in_a_spec_version()
    {
        Assert.Equal(20_000_000_000_042UL, LabelLevel.Record(42, level: 2).Index);
        Assert.Equal(2, LabelLevel.Of(new Docker.Swarmkit.V1.Version { Index = 20_000_000_000_042 }));
    }

    private static RpcException Error(StatusCode code, string text) => new(new(code, text));
}
