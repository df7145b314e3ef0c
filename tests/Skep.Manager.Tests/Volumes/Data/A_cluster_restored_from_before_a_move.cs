using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Manager.Orchestration;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_cluster_restored_from_before_a_move : CheckedCluster
{
    [Fact]
    public async Task Continues_on_the_newer_copy()
    {
        RestoreCluster(BackUpAndMove());

        AssertWritesOn("n2");
        Assert.Equal(["n2 db", "n1 released"], await CopiesAsync());
    }

    [Fact]
    public void Waits_for_the_node_of_the_newer_copy_and_names_it()
    {
        RestoreCluster(BackUpAndMove());
        Cluster.Set("n2", NodeStatus.Types.State.Down);
        Run(30);

        Assert.Empty(Writers);
        Assert.StartsWith(
            "node n1 has an outdated copy of volume data, which was superseded by the one on node n2", Problems[0]);

        Cluster.Set("n2", NodeStatus.Types.State.Ready);
        AssertWritesOn("n2");
    }

    [Fact]
    public async Task Returns_to_the_old_copy_only_on_request_and_then_stays_there()
    {
        RestoreCluster(BackUpAndMove());
        Cluster.Set("n2", NodeStatus.Types.State.Down);
        Run(5);
        Written[Data] = Disks.Data[("n1", Data)];

        await ReleaseAsync(to: "n1");
        Cluster.Set("n2", NodeStatus.Types.State.Ready);

        AssertWritesOn("n1");
    }

    [Fact]
    public async Task Says_that_the_copy_of_a_rejoined_machine_is_outdated_before_it_accepts_it()
    {
        RestoreCluster(BackUpAndMove());
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Cluster.Set("n2", NodeStatus.Types.State.Down);
        (Disks.Data[("n3", Data)], Disks.Identities[("n3", Data)]) = (Disks.Data[("n1", Data)], Disks.Identities[("n1", Data)]);

        LocalVolume pinned = await ReleaseAsync(to: "n3");
        Run(10);

        Assert.Equal("outdated", pinned.Copies.Single(static copy => !copy.Released).Fault);
        Assert.Empty(Writers);
        Assert.StartsWith("node n3 has an outdated copy of volume data, which was superseded by the one on node n2", Problems[0]);
        Written[Data] = Disks.Data[("n3", Data)];
        await ReleaseAsync(to: "n3");
        AssertWritesOn("n3");
    }

    [Fact]
    public async Task Continues_on_the_newer_copy_if_the_move_had_only_prepared_its_task()
    {
        StartDatabase();
        VolumeOperation move = Move();
        RunUntil(() => Cluster.Store.Read(static view => view.List<SwarmTask>().Any(VolumeHolds.IsSuccessor)));
        Snapshot backup = BackUpCluster();
        Assert.Contains(backup.Store.Tasks, static task => task.NodeId == "n2" && task.Observed() < TaskState.Assigned);
        Assert.Empty(Finish(move));

        RestoreCluster(backup);

        AssertWritesOn("n2");
        Assert.Equal(["n2 db", "n1 released"], await CopiesAsync());
    }

    [Fact]
    public void Finds_the_newer_copy_although_release_0_3_0_has_made_the_backup()
    {
        AgentsCheck = false;
        string task = StartDatabase();
        Snapshot backup = BackUpCluster();
        AgentsCheck = true;
        Run(2);
        Assert.Equal(task, Assert.Single(Writers).Id);
        Assert.NotNull(Disks.Identities[("n1", Data)]);
        Finish(Move());

        RestoreCluster(backup);

        AssertWritesOn("n2");
    }

    [Fact]
    public async Task Does_not_start_empty_if_the_backup_has_no_identity_and_the_old_copy_was_deleted()
    {
        AgentsCheck = false;
        StartDatabase();
        Snapshot backup = BackUpCluster();
        AgentsCheck = true;
        Finish(Move());
        Erase("n1");

        // As release 0.3.0 has stored it.
        Resource stored = backup.Store.Resources.Single(static r => StoredVolumes.Kind.KeyOf(r) is not null);
        StoredVolume record = StoredVolumes.Kind.Read(stored)!.Value.Value;
        record.Copies[0].AwaitsFirstTask = false;
        backup.Store.Resources.Remove(stored);
        backup.Store.Resources.Add(new Resource(stored) { Payload = { Value = record.ToByteString() } });
        RestoreCluster(backup);
        Run(10);

        Assert.StartsWith("the data of volume data is missing on node n1", Assert.Single(Problems));
        await ReleaseAsync(to: "n2");
        AssertWritesOn("n2");
    }

    private Snapshot BackUpAndMove()
    {
        StartDatabase();
        Snapshot backup = BackUpCluster();
        Assert.Empty(Finish(Move()));
        AssertWritesOn("n2");
        return backup;
    }
}
