using Docker.Swarmkit.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using UpdateOrder = Docker.Swarmkit.V1.UpdateConfig.Types.UpdateOrder;

namespace Skep.Manager.Tests.Rollouts;

public sealed class A_paused_update
{
    [Theory]
    [InlineData(UpdateOrder.StopFirst, "missing")]
    [InlineData(UpdateOrder.StartFirst, "missing")]
    [InlineData(UpdateOrder.StartFirst, "crash")]
    public void Restarts_each_slot_with_the_revision_that_ran_there(UpdateOrder order, string image)
    {
        var c = new RolloutCluster(s => s.Update = new() { Order = order, Parallelism = 1, Delay = new() { Seconds = 3 } });
        c.Update(Image(image));
        List<SwarmTask> old = [.. c.Manager.Running(c.Id).Where(static task => task.Spec.Container.Image == "v1")];
        Assert.InRange(old.Count, 2, 3);

        old.ForEach(c.Kill);
        c.ChangeLeader();
        c.Run(30);

        Assert.True(old.Count == c.Manager.Running(c.Id).Count(static task => task.Spec.Container.Image == "v1"), c.Manager.Describe());
        c.Update(Image("v2"), seconds: 60);
        Assert.Equal("v2 v2 v2", c.Images);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keeps_that_revision_when_a_node_is_drained_or_lost(bool isLost)
    {
        var c = new RolloutCluster();
        c.Update(Image("missing"));
        c.Update(Image("missing") + (static s => s.Task.Container.Env.Add("ATTEMPT=2")));
        string before = c.Images;
        string node = c.Manager.Running(c.Id).MaxBy(static task => task.Slot)!.NodeId;

        if (isLost)
        {
            c.Manager.Set(node, NodeStatus.Types.State.Down);
        }
        else
        {
            c.Manager.Drain(node);
        }
        c.Run(30);

        IEnumerable<SwarmTask> elsewhere = c.Manager.Running(c.Id).Where(task => task.NodeId != node);
        Assert.Equal(before, string.Join(' ', elsewhere.Select(static task => task.Spec.Container.Image)));
    }
}
