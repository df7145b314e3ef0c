using System.Collections.Concurrent;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>Adds restic to the sessions of simulated disks.</summary>
internal sealed class SimulatedRepository(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, (string Location, BackupSnapshot Snapshot, ByteString Content)> _verified = [];
    private int _count;

    public ByteString ContentOf(string snapshot) => _verified[snapshot].Content;

    /// <summary>The oldest first.</summary>
    public IEnumerable<BackupSnapshot> List(string location) =>
        _verified.Values.Where(stored => stored.Location == location).Select(static stored => stored.Snapshot).OrderBy(static s => s.Id);

    /// <param name="disk">Null for a session that only reads the repository.</param>
    public IVolumeSession Open(IVolumeSession? disk) => new Session(this, disk);

    private BackupSnapshot Add(VolumeStep verify, ByteString content, Timestamp? datedAt)
    {
        var snapshot = new BackupSnapshot
        {
            Id = $"{Interlocked.Increment(ref _count):D8}",
            BackupId = verify.BackupId,
            ClusterId = verify.ClusterId,
            CreatedAt = datedAt ?? time.GetUtcNow().ToTimestamp(),
        };
        _verified[snapshot.Id] = (verify.Repository.Location, snapshot, content);
        return snapshot;
    }

    private sealed class Session(SimulatedRepository repository, IVolumeSession? disk) : IVolumeSession
    {
        private ByteString _copy = ByteString.Empty;
        private Timestamp? _datedAt;

        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
        {
            switch (step.Action)
            {
                case StepAction.OpenRepository or StepAction.Check or StepAction.CheckSpace or StepAction.Prune:
                    return new();
                case StepAction.List:
                    return new() { Snapshots = { repository.List(step.Repository.Location) } };
                case StepAction.Copy:
                    return await disk!.RunAsync(new() { Action = StepAction.Send }, input: null, KeepAsync, ct);
                case StepAction.BackUp:
                    _datedAt = step.DatedAt;
                    await (input?.Invoke(KeepAsync, ct) ?? Task.CompletedTask);
                    return new() { Snapshots = { new BackupSnapshot { Id = "unverified" } } };
                case StepAction.Verify:
                    return new() { Snapshots = { repository.Add(step, _copy, _datedAt) } };
                case StepAction.Fetch when output is not null:
                    await output(repository.ContentOf(step.Snapshot), ct);
                    return new();
                case StepAction.Fetch:
                    DataSource content = (sink, token) => sink(repository.ContentOf(step.Snapshot), token).AsTask();
                    return await disk!.RunAsync(new() { Action = StepAction.Receive }, content, output: null, ct);
                default:
                    return await disk!.RunAsync(step, input, output, ct);
            }
        }

        public void Dispose() => disk?.Dispose();

        private ValueTask KeepAsync(ByteString data, CancellationToken ct)
        {
            _copy = data;
            return ValueTask.CompletedTask;
        }
    }
}
