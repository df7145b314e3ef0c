using Docker.Swarmkit.V1;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

public sealed class Backups_and_restores : OperationCluster
{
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

        Assert.Matches("failed: node n1 is down.* Last success: never. To retry: swarmctl volume backup data$", Assert.Single(Problems));

        Assert.Equal("", Finish(Request(static (api, call) => api.Backup(new() { Volume = "data" }, call))));
        Assert.Empty(Problems);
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
        new() { Schedule = schedule, Backup = new() { Volume = "data", Repository = new(Repository) { Location = location } } }, call));
}
