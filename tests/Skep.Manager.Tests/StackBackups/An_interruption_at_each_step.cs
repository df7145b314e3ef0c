using Grpc.Core;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>
/// The real backup and restore of a stack, interrupted at the first step, then at the second, and so on. Its one task adds a write to both
/// of its volumes in each tick, so they are equal at any one moment.
/// </summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class An_interruption_at_each_step : StackWithBackups
{
    private const string Log = "log";

    private Interruption _interruption;
    private int _stepsLeft = int.MaxValue;

    // The content of both volumes after the last write. It also grows across restores, so no content occurs twice.
    private long _writes;

    public enum Interruption
    {
        LostResponse,
        NewLeader,
        Cancel,
    }

    private bool WasInterrupted => Volatile.Read(ref _stepsLeft) < 0;

    [Theory]
    [InlineData(Interruption.LostResponse)]
    [InlineData(Interruption.NewLeader)]
    [InlineData(Interruption.Cancel)]
    public Task Of_a_backup_leaves_the_stack_running_and_lists_only_whole_backups(Interruption interruption) => TestThread.StartAsync(() =>
    {
        DeployShop();
        int step = 0;
        do
        {
            VolumeOperation ended = Interrupt(interruption, step++, BackUpStack);

            RunUntilWritten();
            Assert.All(Manifests, manifest => Assert.Single(WritesIn(manifest).Distinct()));
            if (ended.State == VolumeOperation.Types.State.Failed)
            {
                Assert.Contains(Problems, static problem => problem.Contains("backup of stack shop failed"));
            }
        }
        while (WasInterrupted);

        Assert.True(step > 15, $"a backup has only {step} steps");
        Assert.NotEmpty(Manifests);
        Assert.Empty(Problems);
    });

    [Theory]
    [InlineData(Interruption.LostResponse)]
    [InlineData(Interruption.NewLeader)]
    [InlineData(Interruption.Cancel)]
    public Task Of_a_restore_starts_no_task_on_mixed_data_and_keeps_the_earlier_data(Interruption interruption) =>
        TestThread.StartAsync(() =>
    {
        DeployShop();
        Assert.Empty(Finish(BackUpStack()));
        int step = 0;
        bool wasInterrupted;
        do
        {
            RunUntilWritten();
            VolumeOperation ended = Interrupt(interruption, step++, RestoreStack);
            wasInterrupted = WasInterrupted;
            RunUntil(() => Cluster.Store.Read(StoredOperations.Active).Count == 0);

            FollowAdvice(ended);
        }
        while (wasInterrupted);

        Assert.True(step > 10, $"a restore has only {step} steps");
        Assert.Empty(Problems);
    });

    [Fact]
    public Task By_a_removal_is_refused_and_a_removed_stack_leaves_no_problem() => TestThread.StartAsync(() =>
    {
        DeployShop();
        Fail(VolumeStep.Types.Action.CheckUnused, "the disk is gone");
        VolumeOperation backup = BackUpStack();

        Assert.Contains("stack backups --cancel shop", Refused(() => Await(Stacks.Remove(new() { Name = Shop.Name }, StackCluster.Call))));
        Assert.NotEmpty(Finish(backup));
        Assert.NotEmpty(Problems);
        Await(Stacks.Remove(new() { Name = Shop.Name }, StackCluster.Call));
        Assert.Empty(Problems);
    });

    [Fact]
    public Task By_a_slow_upload_leaves_the_backup_with_the_time_of_its_data() => TestThread.StartAsync(() =>
    {
        DeployShop();
        VolumeOperation backup = BackUpStack();
        RunUntil(() => Leader.Get(backup.Id)!.Step == "copying the last changes");
        DateTimeOffset stopped = Cluster.Now;

        Skip(TimeSpan.FromMinutes(10));

        Assert.Empty(Finish(backup));
        Assert.InRange(Manifests.Single().CreatedAt.ToDateTimeOffset(), stopped.AddSeconds(-1), stopped);
    });

    protected override void Write()
    {
        foreach (string node in Writers.Select(static task => task.NodeId))
        {
            long found = Disks.Data.GetValueOrDefault((node, Data));
            Assert.Equal(found, Disks.Data.GetValueOrDefault((node, Log)));
            if (found != _writes)
            {
                AssertIsRestored(node, found);
            }
            Disks.Data[(node, Data)] = Disks.Data[(node, Log)] = ++_writes;
        }
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) =>
        new InterruptedSession(this, session);

    private void DeployShop()
    {
        Deployment deployed = Deploy(StormStack.WithVolume("db", "db:1", replicas: 1, Data, Log));
        Assert.Equal(Deployment.Types.State.Succeeded, deployed.State);
        RunUntilWritten();
    }

    private void RunUntilWritten()
    {
        long before = _writes;
        RunUntil(() => _writes > before);
        Run(2);
    }

    private List<long> WritesIn(BackupSnapshot manifest) =>
    [
        .. StackBackupManifest.Parser.ParseFrom(Offsite.ContentOf(manifest.Id)).Volumes
            .Select(volume => BitConverter.ToInt64(Offsite.ContentOf(volume.Snapshot).Span)),
    ];

    private VolumeOperation Interrupt(Interruption interruption, int step, Func<VolumeOperation> start)
    {
        _stepsLeft = int.MaxValue;
        VolumeOperation operation = start();
        (_interruption, _stepsLeft) = (interruption, step);
        RunUntil(() => WasInterrupted || Ended(operation) is not null);
        if (WasInterrupted && interruption == Interruption.NewLeader)
        {
            ChangeLeader();
        }
        else if (WasInterrupted && interruption == Interruption.Cancel)
        {
            // It may be too late.
            Exception? refusal = Record.Exception(() => Await(Backups.Cancel(new() { Name = Shop.Name }, StackCluster.Call)));
            Assert.True(refusal is null or RpcException);
        }
        Finish(operation);
        return Ended(operation)!;
    }

    private void FollowAdvice(VolumeOperation ended)
    {
        if (Problems.Exists(static problem => problem.Contains("restored only in part")))
        {
            Assert.Throws<RpcException>(() => Await(Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call)));
            _stepsLeft = int.MaxValue;
            Assert.Empty(Finish(RestoreStack()));
        }
        else if (ended.Warnings.Any(static warning => warning.Contains("swarmctl stack start shop")))
        {
            Assert.Contains(Problems, static problem => problem.Contains("still stopped after a restore"));
            Await(Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call));
        }
        RunUntilWritten();
    }

    // The task finds the backup, and both volumes with its last writes are kept.
    private void AssertIsRestored(string node, long found)
    {
        Assert.Equal(WritesIn(Manifests.Single())[0], found);
        foreach (string volume in (string[])[Data, Log])
        {
            Assert.Contains(
                Disks.Data,
                disk => disk.Key.Node == node && disk.Key.Volume.StartsWith($"{volume}-replaced-", StringComparison.Ordinal)
                    && disk.Value == _writes);
        }
    }

    private sealed class InterruptedSession(An_interruption_at_each_step test, IVolumeSession session) : IVolumeSession
    {
        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
        {
            VolumeStepResult result = await session.RunAsync(step, input, output, ct);
            if (Interlocked.Decrement(ref test._stepsLeft) == -1)
            {
                await (test._interruption == Interruption.LostResponse
                    ? throw new IOException("the connection was lost")
                    : Task.Delay(TimeSpan.FromSeconds(1), test.Cluster.Time, ct));
            }
            return result;
        }

        public void Dispose() => session.Dispose();
    }
}
