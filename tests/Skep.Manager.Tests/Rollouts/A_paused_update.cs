using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Control;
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

    [Fact]
    public async Task Keeps_the_secrets_of_that_revision_from_being_removed()
    {
        var c = new RolloutCluster();
        c.Manager.Write(static tx => tx.Create(new Secret { Id = "s1", Spec = new() { Annotations = new() { Name = "key" } } }));
        c.Update(static s => s.Task.Container.Secrets.Add(
            new SecretReference { SecretId = "s1", SecretName = "key", File = new() { Name = "key" } }));
        var api = new ControlService(c.Stacks.Store, null!, new(c.Manager.Time), c.Manager.Time, NullLogger<ControlService>.Instance);

        c.Update(Image("missing") + (static s => s.Task.Container.Secrets.Clear()));

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => api.RemoveSecret(new() { SecretId = "s1" }, null!));
        Assert.Equal("secret 'key' is in use by the following service: web", refusal.Status.Detail);
        c.Update(Image("v2"), seconds: 60);
        await api.RemoveSecret(new() { SecretId = "s1" }, null!);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    public void Keeps_that_revision_when_a_node_is_drained_or_lost(bool isLost, ulong slot)
    {
        var c = new RolloutCluster();
        c.Update(Image("missing"));
        c.Update(Image("missing") + (static s => s.Task.Container.Env.Add("ATTEMPT=2")));
        string before = c.Images;
        string node = c.Manager.Running(c.Id).Single(task => task.Slot == slot).NodeId;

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
