using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>A project moves in from Compose. The scheduler would choose n1 for a task that may run anywhere.</summary>
public sealed class Volumes_from_before_the_cluster : CheckedCluster
{
    [Fact]
    public void Are_adopted_by_a_stack()
    {
        Leave("n3", 7);

        PlannedVolume planned = Assert.Single(StartDeployment(Database("db")).Plan.Volumes);

        Assert.Equal((true, "n3"), (planned.Adopted, Assert.Single(planned.Nodes)));
        AssertWritesOn("n3");
    }

    [Fact]
    public void Are_adopted_from_a_node_that_has_more_than_it_reports()
    {
        (MaxReported, Disks.Data[("n3", "another")]) = (1, 1);
        Leave("n3", 7);

        Create();

        AssertWritesOn("n3");
    }

    [Fact]
    public void Do_not_fit_in_a_plan_if_their_node_is_drained()
    {
        Leave("n3", 7);
        Cluster.Drain("n3");

        WillFitResponse fit = StartDeployment(Database("db")).Plan.Of("db").Fit;

        Assert.Contains("volume data is on node n3, which is drained", fit.Reason.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Are_adopted_by_a_stack_also_if_they_got_their_data_a_moment_ago()
    {
        Leave("n3", 0);
        Disks.Data[("n3", Data)] = Written[Data] = 7;

        Assert.True(Assert.Single(StartDeployment(Database("db")).Plan.Volumes).Adopted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Are_an_error_in_a_plan_while_a_silent_node_may_have_them(bool hasReportedItEmpty)
    {
        if (hasReportedItEmpty)
        {
            Leave("n3", 0);
        }
        Disks.Data[("n3", Data)] = Written[Data] = 7;
        SilentNodes.Add("n3");

        Assert.StartsWith(
            "cannot tell whether volume data has data on n3", Assert.Single(StartDeployment(Database("db")).Plan.AllErrors()));

        SilentNodes.Clear();
        Deploy(Database("db"));
        AssertWritesOn("n3");
    }

    [Fact]
    public void Are_not_expected_on_a_silent_node_whose_last_report_lacks_them()
    {
        Run(2);
        SilentNodes.Add("n3");

        Assert.Empty(StartDeployment(Database("db")).Plan.AllErrors());
    }

    [Fact]
    public void Are_adopted_by_a_service_which_waits_if_their_node_is_down()
    {
        Leave("n3", 7);
        Cluster.Set("n3", NodeStatus.Types.State.Down);

        Create();
        Run(10);

        Assert.Empty(Writers);
        Cluster.Set("n3", NodeStatus.Types.State.Ready);
        AssertWritesOn("n3");
    }

    [Fact]
    public async Task On_several_nodes_are_an_error_in_a_plan_until_one_is_chosen()
    {
        Leave("n2", 3);
        Leave("n3", 7);

        Assert.Equal(
            "volume data has different data on the nodes n2, n3: choose one with swarmctl volume release data --to NODE",
            Assert.Single(StartDeployment(Database("db")).Plan.AllErrors()));

        await ReleaseAsync(to: "n3");
        Deploy(Database("db"));
        AssertWritesOn("n3");
    }

    [Fact]
    public async Task On_several_nodes_keep_a_service_waiting_until_one_is_chosen()
    {
        Leave("n2", 3);
        Leave("n3", 7);

        Create();
        Run(10);

        Assert.Empty(Writers);
        Assert.Contains(Why().Reasons, static r => r.Summary.EndsWith("different data on the nodes n2, n3", StringComparison.Ordinal));
        await ReleaseAsync(to: "n3");
        AssertWritesOn("n3");
    }

    [Fact]
    public void Get_no_second_writer_while_their_container_runs()
    {
        ForeignWriters[("n3", Data)] = "old-db-1";
        Leave("n3", 7);
        Assert.StartsWith(
            "container \"old-db-1\" on node n3 is writing to volume data", Assert.Single(StartDeployment(Database("db")).Plan.AllErrors()));

        Create();
        Run(10);

        Assert.Empty(Writers);
        Assert.StartsWith("container old-db-1 on node n3, which is not a task, is writing", Assert.Single(Problems));
        ForeignWriters.Clear();
        AssertWritesOn("n3");
    }

    [Fact]
    public void May_be_shared_with_a_container_once_they_are_in_use()
    {
        StartDatabase();
        Run(2);
        ForeignWriters[("n1", Data)] = "inspector";

        EndTasks(static _ => true);

        AssertWritesOn("n1");
    }

    [Fact]
    public void Must_exist_if_they_are_external_and_then_count_even_if_they_are_empty()
    {
        Run(2);
        Assert.StartsWith(
            "the external volume data exists on no node",
            Assert.Single(StartDeployment(Database("db", isExternal: true)).Plan.AllErrors()));

        Leave("n3", 0);
        Deploy(Database("db", isExternal: true));

        AssertWritesOn("n3");
    }

    [Fact]
    public void Do_not_pin_a_new_volume_if_they_are_empty()
    {
        Leave("n3", 0);

        Deploy(Database("db"));

        AssertWritesOn("n1");
    }

    [Fact]
    public void Are_missing_if_their_node_returns_without_them()
    {
        Leave("n3", 7);
        Cluster.Set("n3", NodeStatus.Types.State.Down);
        Create();
        Run(2);

        Erase("n3");
        Cluster.Set("n3", NodeStatus.Types.State.Ready);
        Run(10);

        Assert.StartsWith("the data of volume data is missing on node n3", Assert.Single(Problems));
    }

    [Fact]
    public void Are_no_error_for_a_service_without_replicas()
    {
        Leave("n2", 3);
        Leave("n3", 7);
        StackService stopped = Database("db").With(static spec => spec.Replicated.Replicas = 0);

        Assert.Empty(StartDeployment(stopped).Plan.AllErrors());
    }

    [Fact]
    public void Are_not_the_copies_of_replicas_that_share_the_name()
    {
        Create("web", replicas: 3);
        Cluster.RunUntilRunning(3, "web");
        foreach (string node in Nodes)
        {
            Disks.Data[(node, Data)] = 1;
            Report(node);
        }

        Create("cron");

        Cluster.RunUntilRunning(1, "cron");
    }

    private void Leave(string node, long writes)
    {
        Disks.Data[(node, Data)] = Written[Data] = writes;
        Run(2);
    }
}
