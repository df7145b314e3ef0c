using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Rollouts;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Tests.Stacks;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Why;

public sealed class The_loss_of_a_node
{
    [Theory]
    [InlineData(3, 4, 0)]
    [InlineData(3, 5, 1)]
    [InlineData(6, 2, 0)]
    [InlineData(9, 2, 1)]
    public async Task Is_predicted_as_a_drain_then_turns_out(ulong replicas, long gibibytes, uint stranded)
    {
        var c = new RolloutCluster(s =>
            (s.Replicated.Replicas, s.Task.Resources) = (replicas, new() { Reservations = new() { MemoryBytes = gibibytes * A.GiB } }));
        NodeLossResponse all = await c.Stacks.Why.NodeLoss(new(), StackCluster.Call);
        NodeLoss one = (await c.Stacks.Why.NodeLoss(new() { NodeId = "n1" }, StackCluster.Call)).Nodes[0];

        Assert.Equal((3u, 3 * stranded, stranded), (all.CheckedNodes, all.CriticalNodes, one.StrandedTasks));
        Assert.Matches(stranded > 0 ? "GiB" : "^host-n", one.Tasks[0].Detail);
        c.Manager.Drain("n1", deadlineSeconds: 0);
        c.Run(30);
        Assert.Equal(replicas - stranded, (ulong)c.TaskIds.Length);
    }

    [Fact]
    public async Task Stops_a_task_that_is_pinned_to_a_volume()
    {
        var c = new RolloutCluster(static s =>
        {
            s.Replicated.Replicas = 1;
            s.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data" });
        });
        Assert.Equal("pinned to volume data", Assert.Single((await c.Stacks.Why.NodeLoss(new(), StackCluster.Call)).Nodes).Tasks[0].Detail);
    }
}
