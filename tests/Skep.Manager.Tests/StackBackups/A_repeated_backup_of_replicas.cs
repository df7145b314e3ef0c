using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>Three members on three nodes. The leader changes during the backup of their stack, whose first attempt has the third.</summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class A_repeated_backup_of_replicas : StackWithBackups
{
    private readonly HashSet<ulong> _stoppedSlots = [];
    private bool _isWatching;
    private volatile bool _hangs;

    private VolumeOperation Active => Assert.Single(Cluster.Store.Read(StoredOperations.Active)).Operation;

    [Fact]
    public Task Stops_only_the_member_that_it_has_chosen_anew() => TestThread.StartAsync(() =>
    {
        VolumeOperation backup = BackUpUntil(StepAction.Send);
        string third = Writers.Single(static task => task.Slot == 3).Id;
        Cluster.Write(tx => tx.Update(new SwarmTask(tx.Get<SwarmTask>(third)) { Status = { Err = TaskErrors.CheckFailing } }));

        ChangeLeader();

        Assert.Empty(Finish(backup));
        Assert.Equal([2UL], _stoppedSlots);
        Assert.Null(Cluster.Store.Read(static view => StoredVolumes.Find(view, "data-3"))!.Hold);
    });

    [Fact]
    public Task Covers_the_volumes_of_all_members_from_the_start_of_its_schedule() => TestThread.StartAsync(() =>
    {
        DeployMembers();

        StoredBackupSchedule schedule = BackupSchedules.OfStack(Shop.Name, new() { Schedule = "@yearly" }, Cluster.Now, out _);
        Cluster.Write(tx => BackupSchedules.Put(tx, schedule));

        Assert.Equal(["data-1", "data-2", "data-3"], Assert.Single(Cluster.Store.Read(BackupSchedules.WithCoveredVolumes)).Volumes.Order());
    });

    [Fact]
    public Task Waits_for_the_member_that_it_has_stopped() => TestThread.StartAsync(() =>
    {
        VolumeOperation backup = BackUpUntil(StepAction.CheckUnused);

        ChangeLeader();

        Assert.Empty(Finish(backup));
        Assert.Equal([3UL], _stoppedSlots);
    });

    [Fact]
    public Task Waits_until_the_nodes_have_registered() => TestThread.StartAsync(() =>
    {
        VolumeOperation backup = BackUpUntil(StepAction.Send);
        Array.ForEach(Nodes, node => Cluster.Set(node, NodeStatus.Types.State.Unknown));

        ChangeLeader();
        Run(5);

        Assert.Equal(["data-3"], Active.Volumes.Skip(1));
        Array.ForEach(Nodes, node => Cluster.Set(node, NodeStatus.Types.State.Ready));
        Assert.Empty(Finish(backup));
        Assert.Equal([3UL], _stoppedSlots);
    });

    protected override void Write()
    {
        if (_isWatching)
        {
            _stoppedSlots.UnionWith(((ulong[])[1, 2, 3]).Except(Writers.Select(static task => task.Slot)));
        }
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) => session;

    private VolumeOperation BackUpUntil(StepAction hanging)
    {
        DeployMembers();
        _isWatching = true;
        Disks.BeforeStep = (step, ct) =>
        {
            if (step != hanging || _hangs)
            {
                return Task.CompletedTask;
            }
            _hangs = true;
            return Task.Delay(Timeout.InfiniteTimeSpan, Cluster.Time, ct);
        };
        VolumeOperation backup = BackUpStack();
        RunUntil(() => _hangs);
        Assert.Equal(["data-3"], Active.Volumes.Skip(1));
        return backup;
    }
}
