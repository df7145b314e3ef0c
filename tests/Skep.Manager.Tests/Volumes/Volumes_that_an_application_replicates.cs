using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Manager.StackBackups;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Volumes;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>Three members on three nodes, the empty node n4, and a stock Docker Engine.</summary>
public sealed class Volumes_that_an_application_replicates : VolumeCluster
{
    private readonly ReplicatedVolumes _releaser;
    private readonly string[] _nodes;

    public Volumes_that_an_application_replicates()
    {
        _releaser = new(Cluster.Store, Cluster.Time, NullLogger.Instance);
        Cluster.Write(static tx => tx.Create(LittleManager.NewNode("stock-engine")));
        Array.ForEach(["n1", "n2", "n3"], node => Cluster.Change(node, MakeCurrent));
        Create(source: "data-{{.Task.Slot}}", replicas: 3, change: static spec =>
        {
            spec.Annotations.Labels["skep.replicated"] = "true";
            spec.Task.Placement = new() { MaxReplicas = 1 };
        });
        Cluster.RunUntilRunning(3, Db);
        _nodes = [.. Cluster.Running(Db).OrderBy(static task => task.Slot).Select(static task => task.NodeId)];
        Cluster.Write(static tx => tx.Create(LittleManager.NewNode("n4")));
        Cluster.Change("n4", MakeCurrent);
    }

    [Fact]
    public async Task Start_empty_elsewhere_only_once_their_node_is_removed()
    {
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);
        await RunAsync();
        Assert.False(IsOnNewNode());

        RemoveNode(_nodes[0]);
        await RunAsync();

        Assert.True(IsOnNewNode());
        Assert.Equal(["n4 db"], await CopiesAsync("data-1"));
    }

    [Fact]
    public async Task Do_not_start_on_a_node_that_would_report_no_failed_check()
    {
        RemoveNode("n4");
        RemoveNode(_nodes[0]);
        await RunAsync();

        Assert.DoesNotContain(Cluster.Tasks(Db), static task => task.NodeId == "stock-engine");
        Assert.Contains("skep.replicated", $"{await WhyAsync()}");
    }

    [Theory]
    [InlineData(0, "its service keeps 2 healthy members")]
    [InlineData(2, "no other member is healthy")]
    public async Task Show_in_the_preview_of_a_drain_how_many_members_remain(int down, string expected)
    {
        Array.ForEach(_nodes[1..(1 + down)], node => Cluster.Set(node, NodeStatus.Types.State.Down));
        var why = new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time);

        NodeLoss loss = (await why.NodeLoss(new() { NodeId = _nodes[0] }, Stacks.StackCluster.Call)).Nodes[0];

        Assert.Equal($"pinned to volume data-1; {expected}", Assert.Single(loss.Tasks).Detail);
    }

    [Fact]
    public async Task Wait_for_a_healthy_member()
    {
        Array.ForEach(_nodes, node => Cluster.Set(node, NodeStatus.Types.State.Down));
        RemoveNode(_nodes[0]);
        await RunAsync();
        Assert.False(IsOnNewNode());

        Cluster.Set(_nodes[1], NodeStatus.Types.State.Ready);
        await RunAsync();

        Assert.True(IsOnNewNode());
    }

    [Fact]
    public async Task Stay_with_a_drained_node()
    {
        Cluster.Set(_nodes[0], NodeSpec.Types.Availability.Drain);
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Fact]
    public async Task Are_not_given_up_without_the_label()
    {
        Cluster.Update(static spec => spec.Annotations.Labels.Remove("skep.replicated"), Db);
        RemoveNode(_nodes[0]);
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Theory]
    [InlineData(1, ProblemSeverity.Warning)]
    [InlineData(2, ProblemSeverity.Critical)]
    public async Task Are_a_problem_while_members_are_missing(int lost, ProblemSeverity severity)
    {
        Array.ForEach(_nodes[..lost], node => Cluster.Set(node, NodeStatus.Types.State.Down));
        await RunAsync();

        Problem problem = Assert.Single(FindProblems());

        Assert.Equal(severity, problem.Severity);
        Assert.StartsWith($"Its data lacks redundancy: {3 - lost} of 3 members are healthy.", problem.Describe().Summary);
        Assert.Contains("swarmctl node rm --force n", problem.Describe().Fix);
    }

    [Fact]
    public async Task Name_a_lost_node_by_its_ID_if_another_has_its_name()
    {
        Array.ForEach(_nodes[..2], node => Cluster.Change(node, static n => n.Description.Hostname = "twin"));
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);

        Assert.EndsWith($"swarmctl node rm --force {_nodes[0]}", (await WhyAsync()).Mend);
    }

    [Fact]
    public async Task Are_not_to_be_restored_while_another_member_is_healthy()
    {
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);

        Reason reason = await WhyAsync();

        Assert.Contains($"swarmctl node rm --force {_nodes[0]}", reason.Mend);
        Assert.DoesNotMatch("restore|release", $"{reason}");
    }

    [Fact]
    public async Task Are_not_to_be_restored_at_once_while_an_unhealthy_member_may_have_later_writes()
    {
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);
        Array.ForEach(_nodes[1..], node => Cluster.Set(node, NodeStatus.Types.State.Unknown));

        Reason reason = await WhyAsync();

        Assert.StartsWith("Another member may have later writes than any backup", reason.Mend);
        Assert.DoesNotContain("No backup is needed", $"{reason}");
    }

    [Fact]
    public async Task Of_a_removed_node_name_the_backup_that_delays_their_replacement()
    {
        var hold = new VolumeHold { OperationId = "1", Description = "backup of stack shop" };
        Cluster.Write(tx => StoredVolumes.Put(tx, new StoredVolume(StoredVolumes.Find(tx, "data-1")!) { Hold = hold }));
        RemoveNode(_nodes[0]);
        await RunAsync();

        Reason reason = await WhyAsync();

        Assert.EndsWith("after the backup of stack shop. To end that now: swarmctl volume cancel data-1", reason.Mend);
        Assert.DoesNotContain("restore", $"{reason} {Assert.Single(FindProblems()).Describe().Fix}");
    }

    [Fact]
    public async Task Are_not_to_be_given_up_while_no_member_is_healthy()
    {
        Array.ForEach(_nodes, node => Cluster.Set(node, NodeStatus.Types.State.Down));
        await RunAsync();

        ProblemText text = Assert.Single(FindProblems()).Describe();

        Assert.StartsWith("It is down: none of its 3 members is healthy.", text.Summary);
        Assert.DoesNotMatch("node rm|release", text.Fix);
    }

    [Fact]
    public async Task Are_backed_up_from_one_healthy_member()
    {
        Cluster.Set(_nodes[2], NodeStatus.Types.State.Down);
        await RunAsync();

        IGrouping<string, string> chosen = Assert.Single(Cluster.Store.Read(view => ReplicaBackups.Choose(view, [Cluster.Service(Db)])));

        Assert.Equal("data-2", chosen.Key);
        Assert.Equal(["data-1", "data-3"], chosen);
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

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Keep_their_healthy_members_in_an_update_while_a_node_is_down(int lost)
    {
        Cluster.Set(_nodes[lost], NodeStatus.Types.State.Down);
        string[] healthy = [.. Cluster.Running(Db).Where(task => task.NodeId != _nodes[lost]).Select(static task => task.Id)];

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();
        Cluster.StartManager();
        await RunAsync();

        Assert.Empty(healthy.Except(Cluster.Running(Db).Select(static task => task.Id)));
        Assert.Equal(UpdateStatus.Types.UpdateState.Updating, Cluster.Service(Db).UpdateStatus.State);
        Cluster.Set(_nodes[lost], NodeStatus.Types.State.Ready);
        await RunAsync();
        Assert.Equal(3, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
    }

    [Fact]
    public async Task Are_updated_without_waiting_for_a_lost_member_that_the_update_removes()
    {
        Cluster.Set(_nodes[2], NodeStatus.Types.State.Down);

        Cluster.Update(static spec => (spec.Replicated.Replicas, spec.Task.ForceUpdate) = (2, 1), Db);
        await RunAsync();

        Assert.Equal(2, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
    }

    [Fact]
    public async Task Are_updated_from_the_member_whose_check_is_failing()
    {
        Report(slot: 3, TaskErrors.CheckFailing);

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();

        Assert.Equal([3ul, 1ul, 2ul], Cluster.Running(Db).OrderBy(static task => task.CreatedAt()).Select(static task => task.Slot));
    }

    [Fact]
    public async Task Are_updated_together_while_none_can_start()
    {
        // The old image is lost, and a new member becomes healthy only together with the others.
        Cluster.MayEnter = (task, state) => task.Spec.ForceUpdate == 1
            && (state != TaskState.Running || Cluster.Tasks(Db).Count(static other => other.Spec.ForceUpdate == 1) == 3);
        Array.ForEach([1ul, 2ul, 3ul], slot => Report(slot, TaskErrors.Exit(1), TaskState.Failed));
        await RunAsync();

        Cluster.Update(static spec => spec.Task.ForceUpdate++, Db);
        await RunAsync();

        Assert.Equal(3, Cluster.Running(Db).Count(static task => task.Spec.ForceUpdate == 1));
        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, Cluster.Service(Db).UpdateStatus.State);
    }

    [Fact]
    public async Task Are_not_to_be_restored_when_a_node_is_lost_between_two_tasks()
    {
        Report(slot: 1, TaskErrors.Exit(1), TaskState.Failed);
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);
        await RunAsync();

        Assert.EndsWith($"swarmctl node rm --force {_nodes[0]}", Assert.Single(FindProblems()).Describe().Fix);
    }

    [Fact]
    public void Name_the_node_whose_disk_is_full()
    {
        Report(slot: 2, TaskErrors.CheckFailingOnFullDisk);

        ProblemText text = Assert.Single(FindProblems()).Describe();

        Assert.EndsWith($"2 of 3 members are healthy. The disk is full on {_nodes[1]}", text.Summary);
        Assert.Equal($"Free disk space on {_nodes[1]}", text.Fix);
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
        Assert.EndsWith($"is full on {string.Join(", ", _nodes[..2].Order())}", Assert.Single(FindProblems()).Describe().Summary);

        Cluster.RunUntilRunning(3, Db);

        Assert.EndsWith($"is full on {_nodes[1]}", Assert.Single(FindProblems()).Describe().Summary);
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
        Cluster.Change(_nodes[0], static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version);
        Cluster.Write(static tx =>
        {
            StoredVolume volume = StoredVolumes.Find(tx, "data-1")!.Clone();
            volume.Copies[0].Fault = StoredVolumeCopy.Types.Fault.Missing;
            StoredVolumes.Put(tx, volume);
        });
        Assert.Matches("No backup is needed.*swarmctl volume release data-1$", Advice());

        Report(slot: 2, TaskErrors.CheckFailing);
        Cluster.Set(_nodes[2], NodeStatus.Types.State.Unknown);

        Assert.Contains("To restore a backup", Advice());

        string Advice() => Assert.Single(Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now))).Describe().Fix;
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public async Task Suspend_the_backups_of_their_stack_only_if_released_without_a_healthy_member(int lost, bool isSuspended)
    {
        ScheduleBackups("data-1");
        Array.ForEach(_nodes[..lost], node => Cluster.Set(node, NodeStatus.Types.State.Down));
        await RunAsync();

        await Volumes.Release(new() { Name = "data-1" }, null!);

        Assert.Equal((isSuspended, true), (IsSuspended("stack"), IsSuspended("data-1")));
    }

    [Fact]
    public async Task Of_a_removed_member_are_deleted_without_suspending_the_backups_of_their_stack()
    {
        ScheduleBackups("data-3");
        Cluster.Update(static spec => spec.Replicated.Replicas = 2, Db);
        await RunAsync();

        await RemoveVolumeAsync(name: "data-3");

        Assert.Equal((false, true), (IsSuspended("stack"), IsSuspended("data-3")));
    }

    [Fact]
    public void Do_not_make_a_backup_wait_once_all_disks_are_full()
    {
        Report(slot: 1, TaskErrors.CheckFailingOnFullDisk);
        Report(slot: 2, TaskErrors.CheckFailingOnFullDisk);
        Report(slot: 3, TaskErrors.CheckFailing);
        Assert.False(Cluster.Store.Read(view => ReplicaBackups.AreAllDisksFull(view, Cluster.Service(Db))));

        Report(slot: 3, TaskErrors.CheckFailingOnFullDisk);

        Assert.True(Cluster.Store.Read(view => ReplicaBackups.AreAllDisksFull(view, Cluster.Service(Db))));
    }

    [Fact]
    public async Task Are_neither_copied_nor_backed_up_from_a_member_whose_check_is_failing()
    {
        Report(slot: 3, TaskErrors.CheckFailing);
        Assert.Equal("data-2", Assert.Single(Cluster.Store.Read(view => ReplicaBackups.Choose(view, [Cluster.Service(Db)]))).Key);

        Report(slot: 2, TaskErrors.CheckFailing);
        RemoveNode(_nodes[0]);
        await RunAsync();

        Assert.False(IsOnNewNode());
    }

    [Fact]
    public void Fail_a_backup_whose_member_has_become_unhealthy_since_it_was_chosen()
    {
        Cluster.Update(static spec => spec.Annotations.Labels[StackLabels.Namespace] = "shop", Db);
        Cluster.Run(30);
        var manifest = new StackBackupManifest
        {
            Stack = new() { Name = "shop" },
            Volumes = { new BackedUpVolume { Name = "data-3", Replicas = { new BackedUpVolume { Name = "data-1" } } } },
        };
        Assert.Null(Cluster.Store.Read(view => ReplicaBackups.FindUnhealthy(view, manifest)));

        Report(slot: 3, TaskErrors.CheckFailing);

        Assert.Equal("data-3", Cluster.Store.Read(view => ReplicaBackups.FindUnhealthy(view, manifest)));
    }

    [Fact]
    public void Make_a_backup_wait_for_the_end_of_a_failover()
    {
        Cluster.Set(_nodes[0], NodeStatus.Types.State.Down);
        Report(slot: 2, TaskErrors.CheckFailing);
        Report(slot: 3, TaskErrors.CheckFailing);
        Assert.True(Cluster.Store.Read(view => ReplicaBackups.IsFailingOver(view, Cluster.Service(Db))));

        Report(slot: 2, "");

        Assert.False(Cluster.Store.Read(view => ReplicaBackups.IsFailingOver(view, Cluster.Service(Db))));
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

    private static void MakeCurrent(Node node) => node.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}";

    private void ScheduleBackups(string volume) => Cluster.Write(tx =>
    {
        StoredVolumes.Schedules.Put(tx, StoredVolumes.KeyOf(volume), new() { Schedule = new() });
        StoredVolumes.Schedules.Put(tx, StoredVolumes.KeyOf("stack"), new() { Schedule = new() { Volumes = { volume } } });
    });

    private bool IsSuspended(string subject) =>
        Cluster.Store.Read(view => StoredVolumes.Schedules.Find(view, StoredVolumes.KeyOf(subject)))!.Schedule.SuspendedBecause.Length > 0;

    private SwarmTask Member(ulong slot) => Cluster.Running(Db).Single(task => task.Slot == slot);

    private void Report(ulong slot, string error, TaskState state = TaskState.Running)
    {
        SwarmTask task = Member(slot);
        var status = new Docker.Swarmkit.V1.TaskStatus(task.Status) { State = state, Err = error, Timestamp = Cluster.Now.ToTimestamp() };
        Cluster.Write(tx => StatusChanges.Observe(tx, task.Id, new(task.NodeId, Cluster.Now), status, "manager", Cluster.Now));
    }

    private List<Problem> FindProblems() =>
        [.. ServiceProblems.Find(new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time).Digest)];

    private bool IsOnNewNode() => Cluster.Tasks(Db).Exists(static task => task.NodeId == "n4");

    private void RemoveNode(string id)
    {
        Cluster.Set(id, NodeStatus.Types.State.Down);
        Cluster.Run(1);
        Cluster.Write(tx => tx.Remove<Node>(id));
    }

    private async Task RunAsync()
    {
        for (int round = 0; round < 10; round++)
        {
            Cluster.Run(6);
            await _releaser.StepAsync(TestContext.Current.CancellationToken);
        }
    }
}
