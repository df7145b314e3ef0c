using Docker.Swarmkit.V1;
using Skep.Api;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Tests.Rollouts;

public sealed class A_service_whose_node_is_upgraded
{
    private readonly RolloutCluster _c = new(static spec =>
    {
        spec.Replicated.Replicas = 1;
        spec.Task.Restart = new() { Condition = RestartPolicy.Types.RestartCondition.OnFailure };
    });

    private RowState ListedState => Assert.Single(_c.Stacks.Why.Digest.Services(static _ => true)).State;

    // The meaning of an exit after a long run depends on the node's version, which changes no task.
    [Fact]
    public void Is_listed_by_the_new_version_of_the_node()
    {
        SwarmTask exited = Assert.Single(_c.Manager.Running(_c.Id)).Clone();
        exited.Status.State = TaskState.Complete;
        exited.Status.Timestamp = exited.Status.AppliedAt = new() { Seconds = exited.Meta.CreatedAt.Seconds + 3600 };
        _c.Manager.Write(tx => tx.Update(exited));
        _c.Run(5);
        Assert.Equal(RowState.Failing, ListedState);

        _c.Manager.Change(exited.NodeId, static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version);

        Assert.Equal(RowState.Complete, ListedState);
    }
}
