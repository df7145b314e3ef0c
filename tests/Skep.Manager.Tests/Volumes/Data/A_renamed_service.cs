using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_renamed_service : CheckedCluster
{
    public A_renamed_service() => Deploy(Database("db"));

    private string[] Services =>
        [.. Cluster.Store.CaptureLists().List<Service>().Select(static s => s.Spec.Annotations.Name).Order()];

    [Fact]
    public void Is_refused_without_prune() => Assert.StartsWith(
        "service shop_db has left the file, but still writes to volume data",
        Assert.Single(StartDeployment(Database("postgres")).Plan.AllErrors()));

    [Fact]
    public void Starts_only_when_its_predecessor_has_stopped_which_is_then_removed()
    {
        Cluster.StopsFor = TimeSpan.FromSeconds(20);
        StackPlan plan = StartDeployment(Database("postgres"), prune: true).Plan;
        Assert.StartsWith(
            "it takes over volume data from shop_db", Assert.Single(plan.Of("postgres").Warnings).Message);
        Run(5);
        Assert.Equal(["Applied db", "Waiting postgres"], Deployment.States());
        Assert.Equal("waits for shop_db to stop", Deployment.Step("postgres").Message);

        ChangeLeader();
        RunUntil(() => Deployment.State != Deployment.Types.State.Running);

        Assert.Equal(["Done postgres", "Done db"], Deployment.States());
        Assert.Equal(["shop_postgres"], Services);
        Assert.Equal(["shop_postgres"], Cluster.Store.Read(static view => StoredVolumes.Find(view, Data))!.Copies[0].Services);
        AssertWritesOn("n1");
    }

    [Fact]
    public void Stops_nothing_if_its_image_cannot_be_pulled()
    {
        string task = Writers[0].Id;

        Deployment failed = Deploy(Database("postgres", "missing"), prune: true);

        Assert.Equal(
            "shop_db: not stopped, because the image of shop_postgres is not available: not found", failed.Message);
        Assert.Equal(["shop_db"], Services);
        Assert.Equal(task, Assert.Single(Writers).Id);
    }

    [Fact]
    public void Names_the_node_if_the_pull_fails_because_it_is_down()
    {
        Cluster.Set("n1", NodeStatus.Types.State.Down);

        Deployment failed = Deploy(Database("postgres", "missing"), prune: true);

        Assert.Equal(
            "shop_db: not stopped, because node n1, which has its data, is down. Start that node, and deploy again", failed.Message);
    }

    [Fact]
    public void That_crashes_is_undone_by_the_earlier_file()
    {
        Assert.Equal(Deployment.Types.State.Failed, Deploy(Database("postgres", "crash"), prune: true).State);
        Assert.Equal(["shop_db", "shop_postgres"], Services);
        Assert.Equal(0u, Assert.Single(Request((_, call) => Stacks.List(new(), call)).Stacks).ReadyServices);
        Assert.EndsWith("with --prune.", Assert.Single(Why("shop_db").Reasons).Mend);
        ServiceSpec scaled = Cluster.Store.Read(static view => view.ByName<Service>("shop_db"))!.Spec.Clone();
        scaled.Replicated.Replicas = 1;
        Assert.StartsWith("a deployment has stopped this service", Assert.Single(ServiceRules.Check(scaled).All).Message);
        Assert.StartsWith(
            "service shop_postgres has left the file", Assert.Single(StartDeployment(Database("db")).Plan.AllErrors()));

        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(Database("db"), prune: true).State);

        Assert.Equal(["shop_db"], Services);
        AssertWritesOn("n1");
    }

    [Fact]
    public void Does_not_start_while_its_predecessor_may_be_running_on_a_node_that_is_down()
    {
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        StartDeployment(Database("postgres"), prune: true);
        Run(60);
        Assert.Empty(Writers);
        Assert.Contains("may still run on node n1, which is down", Deployment.Step("db").Message, StringComparison.Ordinal);

        Cluster.Set("n1", NodeStatus.Types.State.Ready);

        AssertWritesOn("n1");
        Assert.Equal("shop_postgres", Assert.Single(Writers).ServiceAnnotations.Name);
    }

    [Fact]
    public void Starts_while_that_node_is_down_if_the_volume_was_restored_on_another()
    {
        Assert.Empty(Finish(Backup()));
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Written[Data] = Disks.Snapshots[0];
        VolumeOperation restore = Request(
            static (api, call) => api.Restore(new() { Volume = Data, Repository = Repository, Replace = true, NodeId = "n2" }, call));
        Assert.Empty(Finish(restore));

        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(Database("postgres"), prune: true).State);
    }

    [Fact]
    public void Needs_no_prune_if_it_only_reads()
    {
        StackService reader = Database("reader").With(static spec => spec.Task.Container.Mounts[0].Readonly = true);

        Assert.Empty(StartDeployment(reader).Plan.AllErrors());
    }

    [Fact]
    public void In_another_stack_is_warned_about()
    {
        Create("elsewhere", change: static spec => spec.Task.Container.Image = "postgres:15");

        StackPlan plan = StartDeployment(Database("postgres", "postgres:16"), prune: true).Plan;

        Assert.Contains(
            plan.Of("postgres").Warnings,
            static w => w.Message.StartsWith("service elsewhere already writes to volume data", StringComparison.Ordinal));
    }
}
