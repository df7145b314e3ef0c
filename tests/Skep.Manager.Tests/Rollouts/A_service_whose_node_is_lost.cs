using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Why;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;

namespace Skep.Manager.Tests.Rollouts;

/// <summary>It has one task, which is pinned to a volume.</summary>
public sealed class A_service_whose_node_is_lost
{
    private readonly RolloutCluster _c = new(static spec =>
    {
        spec.Replicated.Replicas = 1;
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data" });
    });

    private SwarmTask Running => Assert.Single(_c.Manager.Running(_c.Id));

    private string Advice => Assert.Single(ServiceProblems.Find(_c.Stacks.Why.Digest)).Describe().Fix;

    [Fact]
    public void Keeps_its_new_revision_healthy_while_routers_respond_with_errors()
    {
        _c.Stacks.StartRouter();
        _c.Update(Label("skep.route", "a.test:80"));
        _c.Update(Image("v2"), seconds: 120);

        _c.Manager.Set(Running.NodeId, NodeStatus.Types.State.Down);
        _c.Traffic = new(Requests: 1000, Errors: 1000);
        _c.Run(40);

        Assert.Equal(Revision.Types.State.Healthy, _c.Revisions[0].State);
    }

    [Fact]
    public void Is_not_to_be_rolled_back_although_its_revision_counts_as_failed()
    {
        FailItsRevision();

        _c.Manager.Set(Running.NodeId, NodeStatus.Types.State.Down);
        _c.Run(30);

        Assert.StartsWith("Start swarmd on", Advice, StringComparison.Ordinal);
        Assert.DoesNotContain(_c.Fixes, static fix => fix.Revision > 0);
    }

    [Fact]
    public void Is_not_to_be_rolled_back_while_its_node_has_an_outdated_copy()
    {
        FailItsRevision();
        SwarmTask waiting = Running.Clone();
        waiting.Status.State = TaskState.Preparing;
        _c.Manager.Change(waiting.NodeId, static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version);

        _c.Manager.Write(tx =>
        {
            StoredVolume volume = StoredVolumes.Find(tx, "data")!.Clone();
            volume.Copies.Single().Fault = StoredVolumeCopy.Types.Fault.Outdated;
            StoredVolumes.Put(tx, volume);
            tx.Update(waiting);
        });

        Assert.DoesNotContain(_c.Fixes, static fix => fix.Revision > 0);
    }

    [Fact]
    public void Is_told_to_demote_a_manager_before_its_removal()
    {
        _c.Manager.Change(Running.NodeId, static node => (node.Role, node.Description.Hostname) = (NodeRole.Manager, "node-1"));

        Reason reason = TaskExplainer.Unavailable(_c.Stacks.Why.Digest.Snapshot(), Running, "is not reporting");

        Assert.EndsWith("swarmctl node demote node-1, and then swarmctl node remove node-1", reason.Mend, StringComparison.Ordinal);
    }

    private void FailItsRevision()
    {
        _c.Stacks.StartRouter();
        _c.Update(Label("skep.route", "a.test:80"));
        _c.Update(Image("v2"));
        _c.Stacks.Routers[0].Latest.FailingTasks.Add(new RouterReport.Types.FailingTask { TaskId = Running.Id, Port = 80, Problem = "no" });
        _c.Run(40);
        Assert.StartsWith("Roll back", Advice, StringComparison.Ordinal);
    }
}
