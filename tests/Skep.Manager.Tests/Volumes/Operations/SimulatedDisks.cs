using Google.Protobuf;
using Skep.Manager.Connections;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

/// <summary>The nodes' side of operations. A volume's content is the number of writes to it, and each step takes simulated time.</summary>
internal sealed class SimulatedDisks(TimeProvider time)
{
    private readonly Dictionary<(string Node, string Volume), string> _claims = [];
    private readonly Dictionary<(string Node, string Volume), (int Number, long Writes, long ModifiedAt)> _activations = [];
    private readonly Dictionary<(string Volume, long Writes), long> _timesOfCopies = [];
    private int _activationCount;
    private readonly Dictionary<(string Node, string Volume), Session> _latest = [];

    public Dictionary<(string Node, string Volume), long> Data { get; } = [];

    public Dictionary<(string Node, string Volume), VolumeIdentity> Identities { get; } = [];

    /// <summary>The contents of the verified snapshots; -1 for one whose volume changed while it was read.</summary>
    public List<long> Snapshots { get; } = [];

    /// <summary>How many snapshots each pruning was to keep; 0 for all.</summary>
    public List<uint> KeptByPrune { get; } = [];

    /// <summary>Runs before each step, to fail or delay it.</summary>
    public Func<StepAction, CancellationToken, Task> BeforeStep { get; set; } = static (_, _) => Task.CompletedTask;

    /// <summary>Receives the content that a volume has just got.</summary>
    public Action<long>? OnActivation { get; set; }

    public Func<string, bool> IsReachable { get; set; } = static _ => true;

    /// <summary>For each container that runs with a volume, whether it can write.</summary>
    public Func<(string Node, string Volume), IEnumerable<bool>> UsersOf { get; set; } = static _ => [];

    /// <summary>Whether all copies of a volume get the identity that was written first.</summary>
    public bool KeepsFirstIdentity { get; set; }

    public DiskVolume Inspect(string node, string volume) => new()
    {
        Name = volume,
        Exists = Data.ContainsKey((node, volume)),
        HasData = Data.GetValueOrDefault((node, volume)) > 0,
        Identity = Identities.GetValueOrDefault((node, volume)),
    };

    public void Mark((string Node, string Volume) key, VolumeIdentity identity) => Identities[key] =
        (KeepsFirstIdentity ? Identities.FirstOrDefault(known => known.Key.Volume == key.Volume).Value : null) ?? identity;

    /// <summary>
    /// Orders the last writes to directories. Restored files keep their times, and a write after a restore is later than all before it,
    /// although there are fewer.
    /// </summary>
    public long ModifiedAt((string Node, string Volume) key)
    {
        long writes = Data.GetValueOrDefault(key);
        if (!_activations.TryGetValue(key, out (int Number, long Writes, long ModifiedAt) last) || writes < last.Writes)
        {
            return writes;
        }
        return writes == last.Writes ? last.ModifiedAt : (last.Number * 1_000_000L) + writes;
    }

    /// <returns>What brings the volume back.</returns>
    public Action Unmount((string Node, string Volume) key)
    {
        Data.Remove(key, out long content);
        Identities.Remove(key, out VolumeIdentity? identity);
        return () =>
        {
            Data[key] = content;
            if (identity is not null)
            {
                Identities[key] = identity;
            }
        };
    }

    public IVolumeSession Open(string node, VolumeSessionRequest request) =>
        _latest[(node, request.Volume)] = new(this, (node, request.Volume), request, time);

    private sealed class Session(SimulatedDisks disks, (string Node, string Volume) key, VolumeSessionRequest request, TimeProvider time)
        : IVolumeSession
    {
        private long _staged;

        private string Operation => request.OperationId;

        private bool HasExpectedData => request.Identity is null || disks.Identities.GetValueOrDefault(key).Satisfies(request.Identity);

        private long Content => disks.Data.GetValueOrDefault(key);

        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
        {
            long read = Content;
            if (output is not null)
            {
                disks._timesOfCopies[(key.Volume, read)] = disks.ModifiedAt(key);
            }
            await disks.BeforeStep(step.Action, ct);
            await (input?.Invoke(ReceiveAsync, ct) ?? Task.Delay(TimeSpan.FromMilliseconds(200), time, ct));
            if (!disks.IsReachable(key.Node))
            {
                throw new NodeLostException($"node {key.Node} did not respond");
            }
            if (disks._latest[key] != this)
            {
                throw new IOException("another session has begun");
            }
            await (output?.Invoke(ByteString.CopyFrom(BitConverter.GetBytes(read)), ct) ?? ValueTask.CompletedTask);
            Apply(step, read);

            // The response takes time, too.
            await Task.Delay(TimeSpan.FromMilliseconds(100), time, ct);
            return new() { Snapshots = { new BackupSnapshot { Id = "0123456789" } }, VolumeRemains = disks.Data.ContainsKey(key) };
        }

        public void Dispose()
        {
        }

        private ValueTask ReceiveAsync(ByteString data, CancellationToken ct)
        {
            _staged = BitConverter.ToInt64(data.Span);
            return ValueTask.CompletedTask;
        }

        private void Apply(VolumeStep step, long read)
        {
            switch (step.Action)
            {
                case StepAction.Measure or StepAction.BackUp when !HasExpectedData:
                    throw new IOException("it does not have the data that it had");
                case StepAction.CheckUnused or StepAction.Activate when disks.UsersOf(key).Any(writes => writes || !step.AllowsReaders):
                    throw new IOException("a container is running with it");
                case StepAction.Mark:
                    disks.Mark(key, step.Identity);
                    break;
                case StepAction.Claim when request.Directory.Length > 0:
                    break;
                case StepAction.Claim when step.ReplacedVolume.Length > 0 && Content > 0:
                    (disks.Data[(key.Node, step.ReplacedVolume)], disks.Data[key]) = (Content, 0);
                    disks.Identities.Remove(key);
                    disks._claims[key] = Operation;
                    break;
                case StepAction.Claim:
                    (disks._claims[key], disks.Data[key]) = Content == 0 ? (Operation, 0) : throw new IOException("it already has data");
                    break;
                case StepAction.Activate:
                    disks._claims.Remove(key);
                    (disks.Data[(key.Node, step.ReplacedVolume)], disks.Data[key]) = (Content, _staged);
                    long modifiedAt = disks._timesOfCopies.GetValueOrDefault((key.Volume, _staged), _staged);
                    disks._activations[key] = (++disks._activationCount, _staged, modifiedAt);
                    disks.OnActivation?.Invoke(_staged);
                    break;
                case StepAction.Discard when disks._claims.GetValueOrDefault(key) == Operation:
                    disks.Data.Remove(key);
                    break;
                case StepAction.BackUp:
                    _staged = read == Content ? read : -1;
                    break;
                case StepAction.Verify:
                    disks.Snapshots.Add(_staged);
                    break;
                case StepAction.Prune:
                    disks.KeptByPrune.Add(step.Keep);
                    break;
                case StepAction.Fetch:
                    _staged = disks.Snapshots[^1];
                    break;
            }
        }
    }
}
