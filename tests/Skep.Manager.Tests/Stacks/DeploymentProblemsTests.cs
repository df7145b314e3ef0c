using Skep.Manager.Stacks;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Why;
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

    [Fact]
    public void A_stuck_deployment_need_not_be_repeated()
    {
        var c = new StackCluster();
        c.Start(Shop.Of(Shop.Service("web").With(static spec => spec.Task.Placement = new() { Constraints = { "node.id==none" } })));

        c.Manager.Run(40);

        string fix = Assert.Single(DeploymentProblems.Find(c.Store, c.Why.Digest)).Describe().Fix;
        Assert.EndsWith("the deployment continues by itself", fix, StringComparison.Ordinal);
    }

    [Fact]
    public void An_update_that_a_passing_fault_has_paused_continues_with_another_deployment()
    {
        var c = new StackCluster();
        c.Succeed(WithImage("app:1"));
        c.Manager.Run(600);
        string? victim = null;
        c.Manager.FateOf = task =>
        {
            victim ??= task.Spec.Container.Image == "app:2" ? task.Id : null;
            return task.Id == victim ? Fate.FailsAfter(0.5) : StackCluster.FateOf(task);
        };
        Assert.Equal(Deployment.Types.State.Failed, c.Deploy(WithImage("app:2")).State);
        c.Manager.Run(30);

        string fix = Assert.Single(ServiceProblems.Find(c.Why.Digest)).Describe().Fix;

        Assert.Matches("deploy its stack again. Otherwise: .* swarmctl service rollback", fix);
        c.Succeed(WithImage("app:2"));
        Assert.Empty(ServiceProblems.Find(c.Why.Digest));

        static StackSpec WithImage(string image) => Shop.Of(Shop.Service("web", image).With(static spec => spec.Replicated.Replicas = 3));
    }
}
