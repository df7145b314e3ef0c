using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Tests.Volumes;

public sealed class The_advice_for_a_lost_node : VolumeCluster
{
    [Fact]
    public async Task Names_the_stack_to_restore()
    {
        string node = Start(change: static spec => spec.Annotations.Labels[StackLabels.Namespace] = "shop");

        Cluster.Set(node, NodeStatus.Types.State.Down);

        Assert.Contains("swarmctl stack restore shop --replace", (await WhyAsync()).Mend);
    }

    [Fact]
    public async Task Names_no_stack_for_a_service_without_one()
    {
        Cluster.Set(Start(), NodeStatus.Types.State.Down);

        Assert.DoesNotContain("stack", (await WhyAsync()).Mend);
    }
}
