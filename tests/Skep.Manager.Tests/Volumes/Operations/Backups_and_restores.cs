using Docker.Swarmkit.V1;
using Skep.Manager.Recovery;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

public sealed class Backups_and_restores : OperationCluster
{
    private const uint SnapshotsKept = 7;

    [Theory]
    [InlineData(StepAction.OpenRepository, false)]
    [InlineData(StepAction.BackUp, true)]
    [InlineData(StepAction.Verify, true)]
    public void Leave_the_service_running_after_a_failure_and_stop_nothing_while_the_storage_is_down(StepAction failing, bool restarts)
    {
        string task = StartDatabase();
        Fail(failing, "connection refused");

        Assert.Equal("connection refused", Finish(Backup()));

        AssertWritesOn("n1");
        Assert.Equal(restarts, Cluster.Running(Db)[0].Id != task);
    }

    [Fact]
    public void Give_up_after_the_maximum_downtime()
    {
        StartDatabase();
        Hang(StepAction.BackUp);
        VolumeOperation backup = Backup();
        Run(10);

        Skip(TimeSpan.FromHours(1));

        Assert.Matches("exceeded the maximum downtime of 1h.* while backing up", Finish(backup));
        AssertWritesOn("n1");
    }

    [Fact]
    public void Do_not_stop_a_task_that_could_not_start_again()
    {
        string task = StartDatabase();
        Cluster.Set("n1", NodeSpec.Types.Availability.Pause);

        Assert.Contains("which is paused", Finish(Backup()), StringComparison.Ordinal);

        Run(1);
        Assert.Equal(task, Assert.Single(Cluster.Wanted(Db)).Id);
    }

    [Fact]
    public async Task Keep_the_data_that_a_restore_replaces()
    {
        StartDatabase();
        Finish(Backup());
        Assert.Contains("add --replace", Refused(() => Restore(new() { Volume = "data" })), StringComparison.Ordinal);

        VolumeOperation restore = Restore(new() { Volume = "data", Replace = true });
        RunUntil(() => IsStopped);
        (long replaced, Written["data"]) = (Written["data"], Disks.Snapshots[0]);

        Assert.Equal("", Finish(restore));
        AssertWritesOn("n1");
        Assert.Equal(replaced, Disks.Data[("n1", Ended(restore)!.ReplacedVolume)]);
        Assert.Equal(["n1"], await CopiesAsync(Ended(restore)!.ReplacedVolume));
    }

    [Fact]
    public async Task Replace_a_lost_node()
    {
        StartDatabase();
        Finish(Backup());
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Written["data"] = Disks.Snapshots[0];

        Assert.Equal("", Finish(Restore(new() { Volume = "data", Replace = true, NodeId = "n3" })));

        AssertWritesOn("n3");
        Assert.Equal(["n3 db", "n1 released"], await CopiesAsync());
    }

    [Fact]
    public void Make_a_new_service_wait_for_its_data()
    {
        Disks.Snapshots.Add(Written["data"] = 500);
        VolumeOperation restore = Restore(new() { Volume = "data", NodeId = "n3" });

        Create();

        Assert.Equal("", Finish(restore));
        AssertWritesOn("n3");
    }

    [Theory]
    [InlineData("n3")]
    [InlineData("n2")]
    [InlineData(null)]
    public async Task Keep_a_new_service_waiting_after_a_failed_restore_until_another_one_or_a_release(string? node)
    {
        Disks.Snapshots.Add(Written["data"] = 500);
        Fail(StepAction.Fetch, "wrong passphrase");
        VolumeOperation restore = Restore(new() { Volume = "data", NodeId = "n3" });
        Create();

        Assert.Equal("wrong passphrase", Finish(restore));
        Run(30);
        Assert.StartsWith("the restore of volume data has failed, so no task starts", Problems[0], StringComparison.Ordinal);

        Fail(StepAction.None, "");
        Written["data"] = node is null ? 0 : 500;
        Assert.Equal("", node is null ? (await ReleaseAsync()).Operation : Finish(Restore(new() { Volume = "data", NodeId = node })));
        AssertWritesOn(node ?? "n1");
    }

    [Fact]
    public void Do_not_roll_out_an_update_that_is_paused()
    {
        StartDatabase();
        Cluster.FateOf = static t => t.Spec.Container.Image == "broken" ? Fate.Rejected : Fate.Runs;
        Cluster.Update(LittleManager.Image("broken"), Db);
        RunUntil(() => Cluster.Service(Db).UpdateStatus?.State == UpdateStatus.Types.UpdateState.Paused);

        Assert.Equal("", Finish(Backup()));

        AssertWritesOn("n1");
    }

    [Fact]
    public void Are_refused_if_they_could_not_stop_a_writer_or_would_strand_a_running_service()
    {
        StartDatabase();
        Assert.Matches("neither down nor drained", Refused(() => Restore(new() { Volume = "data", Replace = true, NodeId = "n2" })));

        Create("report", change: static s => (s.GlobalJob, s.Annotations.Labels["skep.schedule"]) = (new(), "@daily"));

        Assert.Matches("^service report uses the volume but is not pinned", Refused(Backup));
    }

    [Fact]
    public async Task Do_not_displace_good_snapshots_after_the_volume_was_released()
    {
        StartDatabase();
        Schedule("@daily");
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        await ReleaseAsync();
        Written["data"] = 0;
        AssertWritesOn("n2");

        Skip(TimeSpan.FromDays(2));
        Run(30);

        Assert.Empty(Disks.Snapshots);
        Assert.Matches("is suspended, because the volume was released", Assert.Single(Problems));
        Assert.Equal("", Finish(BackupAsScheduled()));
        Assert.Empty(Problems);
        Assert.Equal("", Finish(BackupAsScheduled()));
        Assert.Equal([0u, SnapshotsKept], Disks.KeptByPrune);

        VolumeOperation BackupAsScheduled() => Request(static (api, call) => api.Backup(new() { Volume = "data" }, call));
    }

    [Theory]
    [InlineData(false, "the cluster was restored")]
    [InlineData(true, null)]
    public void Do_not_continue_in_a_restored_cluster(bool isClone, string? suspendedBecause)
    {
        StartDatabase();
        Schedule("@daily");
        Move();
        StoreSnapshot backup = Cluster.Store.TakeSnapshot().Store.Clone();

        RestoredVolumes.Reset(backup, isClone, formerManagers: [], Cluster.Now);

        Assert.DoesNotContain(backup.Resources, static r => StoredVolumes.Operations.KeyOf(r) is not null);
        Assert.Equal(suspendedBecause, backup.Resources.Max(static r => StoredVolumes.Schedules.Read(r)?.Value.Schedule.SuspendedBecause));
        Assert.Contains(backup.Resources, static r => StoredVolumes.Kind.Read(r)?.Value.Hold is { OperationId: "" });
    }

    [Fact]
    public void Let_a_scheduled_job_continue_although_its_last_run_is_on_the_lost_node()
    {
        Create(change: static s =>
            (s.ReplicatedJob, s.Annotations.Labels["skep.schedule"]) = (new() { TotalCompletions = 1 }, "* * * * *"));
        RunUntil(() => Written.Count > 0);
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Cluster.FateOf = static _ => Fate.CompletesAfter(1);
        Disks.Snapshots.Add(Written["data"]);

        Assert.Equal("", Finish(Restore(new() { Volume = "data", Replace = true, NodeId = "n3" })));

        // It takes several runs.
        AssertWritesOn("n3");
    }

    [Fact]
    public void Run_once_for_each_scheduled_time_across_leaders_and_once_after_an_outage()
    {
        StartDatabase();
        Schedule("0 3 * * *");
        for (int day = 1; day <= 3; day++)
        {
            Skip(TimeSpan.FromDays(day == 3 ? 100 : 1));
            Run(0.2);
            Assert.Matches("^the backup of volume data is overdue", Assert.Single(Problems));
            ChangeLeader();
            Run(30);
            ChangeLeader();
            Run(30);

            Assert.Equal(day, Disks.Snapshots.Count);
            Assert.Empty(Problems);
        }
    }

    [Fact]
    public void Show_a_failed_schedule_until_a_backup_succeeds()
    {
        StartDatabase();
        Schedule("@weekly");
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Skip(TimeSpan.FromDays(7));
        Run(1);
        Cluster.Set("n1", NodeStatus.Types.State.Ready);
        Skip(TimeSpan.FromDays(2));
        Schedule("@weekly");

        Assert.Matches(
            "failed: node n1 is down.* Last success: none since it was scheduled. To run it: swarmctl volume backup data$",
            Assert.Single(Problems));

        Assert.Equal("", Finish(Request(static (api, call) => api.Backup(new() { Volume = "data" }, call))));
        Assert.Empty(Problems);
    }

    [Fact]
    public void Do_not_blame_the_schedule_for_a_manual_backup_that_has_failed()
    {
        StartDatabase();
        Schedule("@weekly");
        Fail(StepAction.OpenRepository, "connection refused");

        Finish(Backup());

        Assert.StartsWith(
            "The last backup failed", Assert.Single(Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now))).Describe().Summary);
    }

    [Theory]
    [InlineData(30 * 24, 1)]
    [InlineData(0, 0)]
    public void Continue_on_schedule_after_a_clock_that_was_ahead_is_corrected(int hoursAhead, int backupsInTheFuture)
    {
        StartDatabase();
        var first = Schedule("@daily").NextAt.ToDateTimeOffset();
        DateTimeOffset today = Cluster.Now;
        Skip(TimeSpan.FromHours(hoursAhead));
        Run(20);
        Assert.Equal(backupsInTheFuture, Disks.Snapshots.Count);

        Cluster.Time.AdjustTime(today);
        ChangeLeader();
        Run(1);

        Assert.Equal(first, Assert.Single(Cluster.Store.Read(BackupSchedules.All)).NextAt.ToDateTimeOffset());
    }

    [Fact]
    public void Stay_overdue_after_an_upgrade()
    {
        StartDatabase();
        Schedule("@daily");
        Cluster.Write(tx =>
        {
            StoredBackupSchedule stored = BackupSchedules.Find(tx, "data")!.Clone();
            (stored.HandledUntil, stored.Schedule.OverdueAt) = (null, new());
            BackupSchedules.Put(tx, stored);
        });

        ChangeLeader();
        Run(1);

        Assert.Contains("is overdue", Assert.Single(Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Of_a_volume_that_no_service_uses_any_more_open_an_incident()
    {
        StartDatabase();
        Schedule("@daily");
        Assert.Empty(Problems);

        Remove();

        Assert.Contains("protects a volume that no service uses", Assert.Single(Problems), StringComparison.Ordinal);
        Assert.Single(VolumeProblems.OfBackups(Cluster.Store.Read(BackupSchedules.WithGaps), Cluster.Now));
    }

    [Theory]
    [InlineData("0 0 30 2 *", "/mnt/backup", "never")]
    [InlineData("@daily", "rclone:remote:path", "invalid repository")]
    [InlineData("@daily", "backups", "invalid repository")]
    [InlineData("@daily", "s3:https://key:secret@s3.example/bucket", "invalid repository")]
    [InlineData("@daily", "s3:https://s3.example/bucket", "needs an access key")]
    public void Refuse_a_schedule_that_cannot_work(string schedule, string location, string reason) =>
        Assert.Contains(reason, Refused(() => Schedule(schedule, location)), StringComparison.Ordinal);

    private VolumeOperation Restore(RestoreVolumeRequest request) =>
        Request((api, call) => api.Restore(new(request) { Repository = Repository }, call));

    private BackupSchedule Schedule(string schedule, string location = "/mnt/backup") => Request((api, call) => api.SetSchedule(
        new()
        {
            Schedule = schedule,
            Backup = new() { Volume = "data", Keep = SnapshotsKept, Repository = new(Repository) { Location = location } },
        },
        call));
}
