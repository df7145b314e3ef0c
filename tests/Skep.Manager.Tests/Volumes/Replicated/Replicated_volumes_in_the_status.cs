using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Why;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class Replicated_volumes_in_the_status : ReplicatedVolumeCluster
{
    [Theory]
    [InlineData(0, "its service keeps 2 healthy members")]
    [InlineData(2, "no other member is healthy")]
    public async Task Show_in_the_preview_of_a_drain_how_many_members_remain(int down, string expected)
    {
        Array.ForEach(MemberNodes[1..(1 + down)], node => Cluster.Set(node, NodeStatus.Types.State.Down));
        var why = new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time);

        NodeLoss loss = (await why.NodeLoss(new() { NodeId = MemberNodes[0] }, Stacks.StackCluster.Call)).Nodes[0];

        Assert.Equal($"pinned to volume data-1; {expected}", Assert.Single(loss.Tasks).Detail);
    }

    [Theory]
    [InlineData(1, ProblemSeverity.Warning)]
    [InlineData(2, ProblemSeverity.Critical)]
    public async Task Are_a_problem_while_members_are_missing(int lost, ProblemSeverity severity)
    {
        Array.ForEach(MemberNodes[..lost], node => Cluster.Set(node, NodeStatus.Types.State.Down));
        await RunAsync();

        Problem problem = Assert.Single(FindProblems());

        Assert.Equal(severity, problem.Severity);
        Assert.StartsWith($"Its data lacks redundancy: {3 - lost} of 3 members are healthy.", problem.Describe().Summary);
        Assert.Equal(lost == 2, problem.Describe().Summary.Contains("It may not take writes", StringComparison.Ordinal));
        Assert.Contains("swarmctl node rm --force n", problem.Describe().Fix);
    }

    [Fact]
    public async Task Name_a_lost_node_by_its_ID_if_another_has_its_name()
    {
        Array.ForEach(MemberNodes[..2], node => Cluster.Change(node, static n => n.Description.Hostname = "twin"));
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);

        Assert.EndsWith($"swarmctl node rm --force {MemberNodes[0]}", (await WhyAsync()).Mend);
    }

    [Fact]
    public async Task Are_not_to_be_restored_while_another_member_is_healthy()
    {
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);

        Reason reason = await WhyAsync();

        Assert.Contains($"swarmctl node rm --force {MemberNodes[0]}", reason.Mend);
        Assert.DoesNotMatch("restore|release", $"{reason}");
    }

    [Fact]
    public async Task Nor_while_the_node_of_a_member_shuts_down_and_is_not_down_yet()
    {
        Cluster.Change(MemberNodes[0], static node => node.Description.Engine.Labels[NodeTraits.ShutdownLabel] = "true");
        Report(slot: 1, error: "", TaskState.Shutdown);
        Cluster.Run(10);

        Reason reason = await WhyAsync();

        Assert.StartsWith($"Wait for the reboot of {MemberNodes[0]}", reason.Mend);
        Assert.DoesNotMatch("restore|release", $"{reason} {Assert.Single(FindProblems()).Describe().Fix}");
    }

    [Fact]
    public async Task Are_not_to_be_restored_at_once_while_an_unhealthy_member_may_have_later_writes()
    {
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);
        Array.ForEach(MemberNodes[1..], node => Cluster.Set(node, NodeStatus.Types.State.Unknown));

        Reason reason = await WhyAsync();

        Assert.StartsWith("Another member may have later writes than any backup", reason.Mend);
        Assert.DoesNotContain("No backup is needed", $"{reason}");
    }

    [Fact]
    public async Task Of_a_removed_node_name_the_backup_that_delays_their_replacement()
    {
        var hold = new VolumeHold { OperationId = "1", Description = "backup of stack shop" };
        Cluster.Write(tx => StoredVolumes.Put(tx, new StoredVolume(StoredVolumes.Find(tx, "data-1")!) { Hold = hold }));
        RemoveNode(MemberNodes[0]);
        await RunAsync();

        Reason reason = await WhyAsync();

        Assert.EndsWith("after the backup of stack shop. To end that now: swarmctl volume cancel data-1", reason.Mend);
        Assert.DoesNotContain("restore", $"{reason} {Assert.Single(FindProblems()).Describe().Fix}");
    }

    [Fact]
    public async Task Are_not_to_be_given_up_while_no_member_is_healthy()
    {
        Array.ForEach(MemberNodes, node => Cluster.Set(node, NodeStatus.Types.State.Down));
        await RunAsync();

        ProblemText text = Assert.Single(FindProblems()).Describe();

        Assert.StartsWith("It is down: none of its 3 members is healthy.", text.Summary);
        Assert.DoesNotMatch("node rm|release", text.Fix);
    }

    [Fact]
    public void Lack_redundancy_from_the_first_failed_check_of_a_member_until_it_recovers()
    {
        Report(slot: 2, TaskErrors.CheckFailing);

        ProblemText text = Assert.Single(FindProblems()).Describe();
        Assert.StartsWith("Its data lacks redundancy: 2 of 3 members are healthy. The health check of task db.2 on ", text.Summary);
        Assert.EndsWith("swarmctl service logs db", text.Fix);

        Report(slot: 2, "");
        Assert.Empty(FindProblems());
    }

    [Fact]
    public async Task Are_not_to_be_restored_when_a_node_is_lost_between_two_tasks()
    {
        Report(slot: 1, TaskErrors.Exit(1), TaskState.Failed);
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);
        await RunAsync();

        Assert.EndsWith($"swarmctl node rm --force {MemberNodes[0]}", Assert.Single(FindProblems()).Describe().Fix);
    }

    [Fact]
    public void Name_the_node_whose_disk_is_full()
    {
        Report(slot: 2, TaskErrors.CheckFailingOnFullDisk);

        ProblemText text = Assert.Single(FindProblems()).Describe();

        Assert.EndsWith($"2 of 3 members are healthy. The disk is full on {MemberNodes[1]}", text.Summary);
        Assert.Equal($"Free disk space on {MemberNodes[1]}", text.Fix);
    }

    [Fact]
    public void Are_not_said_to_be_down_while_their_members_run_on_full_disks()
    {
        Array.ForEach([1UL, 2UL, 3UL], slot => Report(slot, TaskErrors.CheckFailingOnFullDisk));

        Problem problem = Assert.Single(FindProblems());

        Assert.Equal(ProblemSeverity.Critical, problem.Severity);
        Assert.StartsWith("It may be down: none of its 3 members is healthy. The disk is full", problem.Describe().Summary);
    }

    [Fact]
    public void Name_the_full_disk_of_a_member_that_has_exited_until_it_runs_again()
    {
        Report(slot: 1, TaskErrors.Exit(1, TaskErrors.VolumeFull), TaskState.Failed);
        Report(slot: 2, TaskErrors.CheckFailingOnFullDisk);
        Cluster.Run(1);
        Assert.EndsWith($"is full on {string.Join(", ", MemberNodes[..2].Order())}", Assert.Single(FindProblems()).Describe().Summary);

        Cluster.RunUntilRunning(3, Db);

        Assert.EndsWith($"is full on {MemberNodes[1]}", Assert.Single(FindProblems()).Describe().Summary);
    }

    [Fact]
    public void Name_a_failing_check_rather_than_the_crash_of_another_member()
    {
        Report(slot: 1, TaskErrors.Exit(1), TaskState.Failed);
        Report(slot: 2, TaskErrors.CheckFailing);

        Assert.Contains("The health check of task db.2", Assert.Single(FindProblems()).Describe().Summary);
    }

    [Fact]
    public void Are_critical_while_the_check_of_the_only_member_is_failing()
    {
        Cluster.Update(static spec => spec.Replicated.Replicas = 1, Db);
        Cluster.Run(30);

        Report(slot: 1, TaskErrors.CheckFailingOnFullDisk);

        Assert.Equal(ProblemSeverity.Critical, Assert.Single(FindProblems()).Severity);
    }

    [Fact]
    public void That_are_missing_on_their_node_need_a_backup_only_if_no_other_member_is_healthy()
    {
        Cluster.AdoptVolumes();
        Cluster.Change(MemberNodes[0], static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version);
        Cluster.Write(static tx =>
        {
            StoredVolume volume = StoredVolumes.Find(tx, "data-1")!.Clone();
            volume.Copies[0].Fault = StoredVolumeCopy.Types.Fault.Missing;
            StoredVolumes.Put(tx, volume);
        });
        Assert.Matches("No backup is needed.*swarmctl volume release data-1$", Advice());

        Report(slot: 2, TaskErrors.CheckFailing);
        Cluster.Set(MemberNodes[2], NodeStatus.Types.State.Unknown);

        Assert.Contains("To restore a backup", Advice());

        string Advice() => Assert.Single(Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now))).Describe().Fix;
    }

    private List<Problem> FindProblems() =>
        [.. ServiceProblems.Find(new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time).Digest)];
}
