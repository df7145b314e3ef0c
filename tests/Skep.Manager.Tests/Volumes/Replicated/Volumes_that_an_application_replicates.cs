using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Scheduling;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Tests.Volumes;

public sealed class Volumes_that_an_application_replicates : ReplicatedVolumeCluster
{
    [Fact]
    public async Task Start_empty_elsewhere_only_once_their_node_is_removed()
    {
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);
        await RunAsync();
        Assert.False(IsOnNewNode());

        RemoveNode(MemberNodes[0]);
        await RunAsync();

        Assert.True(IsOnNewNode());
        Assert.Equal(["n4 db"], await CopiesAsync("data-1"));
    }

    [Fact]
    public async Task Do_not_start_on_a_node_that_would_report_no_failed_check()
    {
        RemoveNode("n4");
        RemoveNode(MemberNodes[0]);
        await RunAsync();

        Assert.DoesNotContain(Cluster.Tasks(Db), static task => task.NodeId == "stock-engine");
        Assert.Contains("skep.replicated", $"{await WhyAsync()}");
    }

    [Fact]
    public async Task Do_not_take_the_node_of_a_member_that_restarts()
    {
        RemoveNode("n4");
        RemoveNode(MemberNodes[0]);
        await RunAsync();

        // The scheduler may run before the slot has its next task.
        Report(slot: 2, TaskErrors.Exit(1), TaskState.Failed);
        Assert.DoesNotContain(Cluster.Store.Read(SchedulerCore.From).Decide(Cluster.Now), static decision => decision.Node is not null);
        await RunAsync();

        Assert.Equal([2UL, 3UL], Cluster.Running(Db).Select(static task => task.Slot).Order());
        Assert.Equal("Add a node: each member needs its own.", (await WhyAsync()).Mend);
    }

    [Fact]
    public async Task Are_not_given_up_for_a_member_that_only_seems_healthy_until_its_node_reports()
    {
        RemoveNode(MemberNodes[0]);
        await RunAsync(rounds: 1);

        Array.ForEach([2UL, 3UL], slot => Report(slot, TaskErrors.CheckFailing));
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Fact]
    public async Task Wait_for_a_healthy_member()
    {
        Array.ForEach(MemberNodes, node => Cluster.Set(node, NodeStatus.Types.State.Down));
        RemoveNode(MemberNodes[0]);
        await RunAsync();
        Assert.False(IsOnNewNode());

        Cluster.Set(MemberNodes[1], NodeStatus.Types.State.Ready);
        await RunAsync();

        Assert.True(IsOnNewNode());
    }

    [Fact]
    public async Task Stay_with_a_drained_node()
    {
        Cluster.Set(MemberNodes[0], NodeSpec.Types.Availability.Drain);
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Fact]
    public async Task Are_not_given_up_without_the_label()
    {
        Cluster.Update(static spec => spec.Annotations.Labels.Remove("skep.replicated"), Db);
        RemoveNode(MemberNodes[0]);
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Fact]
    public void Keep_the_time_of_their_start_through_a_failed_check()
    {
        Report(slot: 1, "");
        DateTimeOffset start = Member(1).ReportedAt();
        Cluster.Run(10);

        Report(slot: 1, TaskErrors.CheckFailing);

        Assert.Equal(start, Member(1).ReportedAt());
    }
}
