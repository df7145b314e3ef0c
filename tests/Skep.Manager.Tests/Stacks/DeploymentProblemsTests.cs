using Skep.Manager.Stacks;
using Skep.V1;
using NodeCondition = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Stacks;

public sealed class DeploymentProblemsTests
{
    [Fact]
    public void A_timeout_is_a_problem_until_its_unchanged_service_runs_again()
    {
        var c = new StackCluster();
        StackSpec stack = Shop.Of(Shop.Service("web"));
        string[] nodes = ["n1", "n2", "n3"];
        c.Succeed(stack);
        Array.ForEach(nodes, node => c.Manager.Set(node, NodeCondition.Down));

        c.Start(new DeployStackRequest { Stack = stack, Timeout = new() { Seconds = 10 } });

        Assert.Equal(Deployment.Types.State.Failed, c.Finish().State);
        Assert.Single(DeploymentProblems.Find(c.Store, c.Why.Digest));
        Array.ForEach(nodes, node => c.Manager.Set(node, NodeCondition.Ready));
        c.Manager.Run(30);
        Assert.Empty(DeploymentProblems.Find(c.Store, c.Why.Digest));
    }
}
