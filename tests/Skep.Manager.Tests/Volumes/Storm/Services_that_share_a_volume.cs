using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

[Collection<WithRealAgents>]
public sealed class Services_that_share_a_volume : AgentCluster
{
    private readonly StormStack _file = new();

    [Fact]
    public Task Replicas_follow_the_volume_that_another_service_has_pinned() => RunAsync(() =>
    {
        Deploy((_file with { Readers = 1 }).Services[..2]);

        Deploy((_file with { Readers = 3 }).Services[..2]);

        Assert.Equal([NodeOfTask("db")], Cluster.Running(IdOf("web")).Select(static task => task.NodeId).Distinct());
        Assert.Empty(Finish(Move(Nodes.First(node => node != NodeOfTask("db")))));
        RunUntil(() => Containers.Count() == 4);
    });

    [Fact]
    public Task Scaling_up_a_database_that_shares_its_volume_gets_a_warning() => RunAsync(() =>
    {
        Deploy((_file with { Readers = 1 }).Services[..2]);

        StackPlan plan = StartDeployment((_file with { Readers = 1, Writers = 2 }).Services[..2]).Plan;

        Assert.StartsWith("several replicas write to volume data", Assert.Single(plan.Of("db").Warnings).Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task Volumes_that_a_later_service_needs_together_are_placed_together() => RunAsync(() =>
    {
        StackService backup = StormStack.WithVolume("backup", "tar:1", 1, "rows", "files").After("db").After("app")
            .With(static spec => spec.Task.Container.Mounts.ToList().ForEach(static mount => mount.Readonly = true));

        Deployment deployment = Deploy(
            [StormStack.WithVolume("db", "db:1", 1, "rows"), StormStack.WithVolume("app", "app:1", 1, "files"), backup]);

        Assert.Equal(Deployment.Types.State.Succeeded, deployment.State);
    });

    [Fact]
    public Task A_volume_does_not_pass_between_two_servers_that_stay_in_the_file() => RunAsync(() =>
    {
        Deploy([StormStack.WithVolume("blue", "db:1", 1), StormStack.WithVolume("green", "db:1", 1, "other")]);

        DeployStackResponse swap =
            StartDeployment([StormStack.WithVolume("blue", "db:1", 1, "third"), StormStack.WithVolume("green", "db:1", 1)]);

        Assert.Contains("swarmctl service scale shop_blue=0", Assert.Single(swap.Plan.AllErrors()).ToString(), StringComparison.Ordinal);
    });
}
