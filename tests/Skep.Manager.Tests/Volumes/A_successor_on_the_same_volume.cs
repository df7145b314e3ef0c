using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_successor_on_the_same_volume : VolumeCluster
{
    [Fact]
    public void Waits_without_a_timeout_for_its_predecessor_to_stop()
    {
        Start();
        _ = new Promises(Cluster);
        Cluster.StopsFor = TimeSpan.FromMinutes(5);

        Cluster.Update(LittleManager.Image("redis:2"), Db);
        Cluster.Run(290);

        Assert.Equal(TaskState.Ready, Assert.Single(Cluster.Wanted(Db)).DesiredState);
        Cluster.RunUntilRunning(1, Db);
    }

    [Fact]
    public void Waits_for_a_predecessor_that_was_told_to_stop_just_before_its_node_went_down()
    {
        string node = Start();
        Cluster.StopsFor = TimeSpan.FromSeconds(8);
        Cluster.Update(LittleManager.Image("redis:2"), Db);
        Cluster.RunUntil(() => Cluster.Wanted(Db).Count == 1, "the old task is told to stop");

        Cluster.Set(node, NodeStatus.Types.State.Down);
        Cluster.Run(200);
        Cluster.Set(node, NodeStatus.Types.State.Ready);

        Assert.Equal(TaskState.Ready, Assert.Single(Cluster.Wanted(Db)).DesiredState);
        Assert.Equal(node, NodeOf());
    }

    [Fact]
    public void Stays_with_the_data_when_its_running_predecessor_is_rejected_for_a_constraint()
    {
        Cluster.Change("n1", static n => n.Spec.Annotations.Labels["db"] = "yes");
        Assert.Equal("n1", Start(change: static s => s.Task.Placement = new() { Constraints = { "node.labels.db==yes" } }));

        Cluster.Change("n2", static n => n.Spec.Annotations.Labels["db"] = "yes");
        Cluster.Change("n1", static n => n.Spec.Annotations.Labels.Clear());
        Cluster.Run(60);

        Assert.Equal(TaskState.Pending, Assert.Single(Cluster.Wanted(Db)).Observed());
    }

    [Fact]
    public void Of_the_first_slot_of_several_takes_over_its_predecessors_reservation_there()
    {
        string node = Start(change: static s => s.Task.Resources = new() { Reservations = new() { MemoryBytes = 1L << 40 } });
        Cluster.Update(static s => s.Replicated.Replicas = 2, Db);
        Cluster.RunUntilRunning(2, Db);

        Cluster.Update(LittleManager.Image("redis:2"), Db);
        Cluster.Run(30);

        Assert.Equal((node, "redis:2"), (Cluster.Running(Db)[0].NodeId, Cluster.Running(Db)[0].Spec.Container.Image));
    }
}
