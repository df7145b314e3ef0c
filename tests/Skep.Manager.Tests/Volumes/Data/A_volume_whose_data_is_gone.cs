using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.VolumeOperations;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_volume_whose_data_is_gone : CheckedCluster
{
    private const string Missing = "the data of volume data is missing on node n1";

    public A_volume_whose_data_is_gone() => StartDatabase();

    [Fact]
    public async Task Keeps_its_task_waiting_and_is_named_everywhere_until_its_disk_returns()
    {
        Action mount = RebootWithoutDisk("n1");
        Run(30);

        Assert.Empty(Writers);
        Assert.False(Disks.Data.ContainsKey(("n1", Data)));
        Assert.False(Why().Converged);
        Reason reason = Assert.Single(Why().Reasons, static r => r.Summary == $"db.1: {Missing}");
        Assert.Contains("swarmctl volume restore data --replace", reason.Mend);
        Assert.StartsWith(Missing, Assert.Single(Problems));
        Assert.EndsWith(
            Missing, Assert.Single(Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now))).Describe().Summary);
        Assert.Equal("missing", Assert.Single((await Volumes.Inspect(new() { Name = Data }, null!)).Copies).Fault);

        mount();

        AssertWritesOn("n1");
        Assert.Empty(Problems);
    }

    [Fact]
    public void Is_to_be_restored_with_its_stack_if_only_that_has_backups()
    {
        StoredBackupSchedule ofStack = BackupSchedules.OfStack("shop", new() { Schedule = "@yearly" }, Cluster.Now, out _);
        ofStack.Schedule.Volumes.Add(Data);
        Cluster.Write(tx => BackupSchedules.Put(tx, ofStack));

        _ = RebootWithoutDisk("n1");
        Run(5);

        Reason reason = Assert.Single(Why().Reasons, static r => r.Summary == $"db.1: {Missing}");
        Assert.Contains("swarmctl stack restore shop --replace", reason.Mend);
    }

    [Fact]
    public void Is_named_in_the_plan_of_a_stack()
    {
        _ = RebootWithoutDisk("n1");
        Run(5);

        PlannedVolume planned = Assert.Single(StartDeployment(Database("db")).Plan.Volumes);

        Assert.StartsWith("the data of volume data is missing on node n1", planned.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Is_released_to_a_cloned_disk_that_was_marked_as_superseded()
    {
        Run(5);
        (Disks.Data[("n2", Data)], Disks.Identities[("n2", Data)]) = (Disks.Data[("n1", Data)], Disks.Identities[("n1", Data)]);
        Run(5);
        Assert.True(Disks.Identities[("n2", Data)].IsSuperseded);

        _ = RebootWithoutDisk("n1");
        Run(5);
        Written[Data] = Disks.Data[("n2", Data)];
        await ReleaseAsync(to: "n2");

        AssertWritesOn("n2");
    }

    [Fact]
    public void Is_neither_backed_up_nor_moved_but_its_snapshots_are_listed()
    {
        RebootWithoutDisk("n1");
        Run(2);

        Assert.StartsWith(Missing, Refused(Backup));
        Assert.StartsWith(Missing, Refused(() => Move()));
        Assert.Single(Request(static (api, call) => api.ListSnapshots(new() { Volume = Data, Repository = Repository }, call)).Snapshots);
    }

    [Fact]
    public void Fails_a_backup_even_if_its_node_has_not_reported_that_yet()
    {
        Cluster.Update(static s => s.Replicated.Replicas = 0, Db);
        Run(3);
        AgentsCheck = false;
        Erase("n1");
        Disks.Data[("n1", Data)] = 0;

        Assert.Contains("does not have the data", Finish(Backup()));
        Assert.Empty(Disks.Snapshots);
    }

    [Fact]
    public void Is_restored_as_advised()
    {
        Finish(Backup());
        RebootWithoutDisk("n1");
        Run(10);
        Written[Data] = Disks.Snapshots[^1];

        Assert.Empty(Finish(Restore()));

        AssertWritesOn("n1");
        Assert.Empty(Problems);
    }

    [Fact]
    public async Task Starts_empty_when_it_is_released_also_if_only_its_node_can_run_it()
    {
        Cluster.Update(On("n1"), Db);
        Run(10);
        RebootWithoutDisk("n1");
        Run(10);
        Written[Data] = 0;

        await ReleaseAsync();

        AssertWritesOn("n1");
    }

    [Fact]
    public async Task Does_not_take_a_recreated_volume_for_its_data_until_a_person_says_so()
    {
        RebootWithoutDisk("n1");
        Disks.Data[("n1", Data)] = 3;
        Run(10);
        Assert.Empty(Writers);
        Assert.Contains("swarmctl volume release data --to n1", Assert.Single(Problems));

        Written[Data] = 3;
        await ReleaseAsync(to: "n1");

        AssertWritesOn("n1");
    }

    [Fact]
    public async Task Is_released_to_a_copy_that_was_made_by_hand_but_not_to_a_node_without_one()
    {
        RebootWithoutDisk("n1");
        Run(10);
        Assert.StartsWith(
            "node n2 has no data", await RefusalAsync(StatusCode.FailedPrecondition, () => ReleaseAsync(to: "n2")));

        Disks.Data[("n2", Data)] = Written[Data];
        await ReleaseAsync(to: "n2");

        AssertWritesOn("n2");
    }

    [Fact]
    public async Task Keeps_the_old_copy_from_being_deleted_as_the_last_one()
    {
        Finish(Move());
        RebootWithoutDisk("n2");

        string refusal = await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync(node: "n1"));

        Assert.StartsWith("node n1 may have the last copy", refusal);
        Assert.Empty(Deleted);
        Run(10);
        Assert.Contains("To return to an earlier copy: swarmctl volume release data --to n1", Assert.Single(Problems));
        Written[Data] = Disks.Data[("n1", Data)];
        await ReleaseAsync(to: "n1");
        AssertWritesOn("n1");
    }

    [Fact]
    public async Task Keeps_the_old_copy_while_the_node_of_the_pinned_one_is_down()
    {
        Finish(Move());
        Cluster.Set("n2", NodeStatus.Types.State.Down);

        string refusal = await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync(node: "n1"));

        Assert.StartsWith(
            "node n1 may have the last copy, because node n2, to which the volume is pinned, is down", refusal);
        await RemoveVolumeAsync(node: "n1", force: true);
        Assert.Equal(["n1/data"], Deleted);
    }

    [Fact]
    public void Stays_missing_when_its_service_is_scaled_up_and_down()
    {
        RebootWithoutDisk("n1");
        Run(5);

        foreach (ulong replicas in (ulong[])[2, 1])
        {
            Cluster.Update(spec => spec.Replicated.Replicas = replicas, Db);
            Cluster.Run(10);
            Cluster.AdoptVolumes();
        }

        Assert.StartsWith(Missing, Refused(Backup));
    }

    [Fact]
    public void Has_no_fault_on_a_node_that_was_downgraded_and_cannot_end_it()
    {
        RebootWithoutDisk("n1");
        Run(5);

        Cluster.Change("n1", static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = "0.3.0");

        Assert.Empty(Problems);
    }

    [Fact]
    public void Is_outdated_if_its_disk_is_from_before_a_restore()
    {
        VolumeIdentity earlier = Disks.Identities[("n1", Data)];
        Finish(Backup());
        RebootWithoutDisk("n1");
        Written[Data] = Disks.Snapshots[^1];
        Finish(Restore());

        EndTasks(static _ => true);
        Disks.Identities[("n1", Data)] = earlier;
        Run(10);

        Assert.Empty(Writers);
        Assert.StartsWith("node n1 has an outdated copy of volume data", Assert.Single(Problems));
    }
}
