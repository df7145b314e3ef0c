using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.StackBackups;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class Replicated_volumes_in_a_backup : ReplicatedVolumeCluster
{
    [Fact]
    public async Task Are_backed_up_from_one_healthy_member()
    {
        Cluster.Set(MemberNodes[2], NodeStatus.Types.State.Down);
        await RunAsync();

        IGrouping<string, string> chosen = Assert.Single(Cluster.Store.Read(view => ReplicaBackups.Choose(view, [Cluster.Service(Db)])));

        Assert.Equal("data-2", chosen.Key);
        Assert.Equal(["data-1", "data-3"], chosen);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public async Task Suspend_the_backups_of_their_stack_only_if_released_without_a_healthy_member(int lost, bool isSuspended)
    {
        ScheduleBackups("data-1");
        Array.ForEach(MemberNodes[..lost], node => Cluster.Set(node, NodeStatus.Types.State.Down));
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
        RemoveNode(MemberNodes[0]);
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
        Cluster.Set(MemberNodes[0], NodeStatus.Types.State.Down);
        Report(slot: 2, TaskErrors.CheckFailing);
        Report(slot: 3, TaskErrors.CheckFailing);
        Assert.True(Cluster.Store.Read(view => ReplicaBackups.IsFailingOver(view, Cluster.Service(Db))));

        Report(slot: 2, "");

        Assert.False(Cluster.Store.Read(view => ReplicaBackups.IsFailingOver(view, Cluster.Service(Db))));
    }

    private void ScheduleBackups(string volume) => Cluster.Write(tx =>
    {
        StoredVolumes.Schedules.Put(tx, StoredVolumes.KeyOf(volume), new() { Schedule = new() });
        StoredVolumes.Schedules.Put(tx, StoredVolumes.KeyOf("stack"), new() { Schedule = new() { Volumes = { volume } } });
    });

    private bool IsSuspended(string subject) =>
        Cluster.Store.Read(view => StoredVolumes.Schedules.Find(view, StoredVolumes.KeyOf(subject)))!.Schedule.SuspendedBecause.Length > 0;
}
