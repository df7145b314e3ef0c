using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Tests.Volumes;

public sealed class Replicated_volumes_in_an_update : ReplicatedVolumeCluster
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Keep_their_healthy_members_in_an_update_while_a_node_is_down(int lost)
    {
        Cluster.Set(MemberNodes[lost], NodeStatus.Types.State.Down);
        string[] healthy = [.. Cluster.Running(Db).Where(task => task.NodeId != MemberNodes[lost]).Select(static task => task.Id)];

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();
        Cluster.StartManager();
        await RunAsync();

        Assert.Empty(healthy.Except(Cluster.Running(Db).Select(static task => task.Id)));
        Assert.Equal(UpdateStatus.Types.UpdateState.Updating, Cluster.Service(Db).UpdateStatus.State);
        Cluster.Set(MemberNodes[lost], NodeStatus.Types.State.Ready);
        await RunAsync();
        Assert.Equal(3, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
    }

    [Fact]
    public async Task Are_updated_without_waiting_for_a_lost_member_that_the_update_removes()
    {
        Cluster.Set(MemberNodes[2], NodeStatus.Types.State.Down);

        Cluster.Update(static spec => (spec.Replicated.Replicas, spec.Task.ForceUpdate) = (2, 1), Db);
        await RunAsync();

        Assert.Equal(2, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
    }

    [Fact]
    public async Task Are_updated_from_the_member_whose_check_is_failing()
    {
        Report(slot: 3, TaskErrors.CheckFailing);

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();

        Assert.Equal([3ul, 1ul, 2ul], Cluster.Running(Db).OrderBy(static task => task.CreatedAt()).Select(static task => task.Slot));
    }

    [Fact]
    public async Task Are_updated_together_while_none_can_start()
    {
        // The old image is lost, and a new member becomes healthy only together with the others.
        Cluster.MayEnter = (task, state) => task.Spec.ForceUpdate == 1
            && (state != TaskState.Running || Cluster.Tasks(Db).Count(static other => other.Spec.ForceUpdate == 1) == 3);
        Array.ForEach([1ul, 2ul, 3ul], slot => Report(slot, TaskErrors.Exit(1), TaskState.Failed));
        await RunAsync();

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();

        Assert.Equal(3, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, Cluster.Service(Db).UpdateStatus.State);
    }
}
