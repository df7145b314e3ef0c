using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Simulation;

/// <summary>A broker with one replica. A crash takes what is not on its disk.</summary>
internal sealed class Broker(int id, ReplicationSettings settings, Mistake mistake)
{
    private (Guid Directory, long Epoch, List<Record> Log) _copy = (Guid.Empty, 0, []);
    private Guid _directory = NewDirectory(id);
    private List<Record> _log = [];
    private int _synced;
    private long _directoryEpoch;
    private EpochHistory _epochs = new();
    private PartitionFollower? _follower;
    private readonly List<ReplicaRequest> _heard = [];
    private long _knownWatermark;
    private int _startVersion;
    private long _servedEpoch;

    public int Id => id;

    /// <summary>Rises with each crash, so that what was meant for an earlier life is not taken.</summary>
    public int Life { get; private set; }

    public bool Runs { get; private set; }

    /// <summary>The epoch that the managers have given it; 0 before that.</summary>
    public long Epoch { get; private set; }

    public Guid Directory => _directory;

    public long DirectoryEpoch => _directoryEpoch;

    public PartitionState? State { get; private set; }

    public PartitionLeader? Leader { get; private set; }

    public IReadOnlyList<Record> Log => _log;

    public void Start() => Runs = true;

    /// <summary>Serves nobody before the managers have confirmed another start.</summary>
    public void StartAgain() => (Epoch, State, Leader, _follower) = (0, null, null, null);

    public void Crash()
    {
        StartAgain();
        Runs = false;
        _log.RemoveRange(_synced, _log.Count - _synced);
        Life++;
    }

    /// <summary>Keeps a copy of the disk, as a backup of files does.</summary>
    public void CopyDisk() => _copy = (_directory, _directoryEpoch, [.. _log.Take(_synced)]);

    /// <summary>
    /// Puts an empty disk, or a copy from before the last start after which it served, in the place of the disk. The broker is stopped.
    /// </summary>
    public void LoseDisk(bool wantsCopy)
    {
        (_directory, _directoryEpoch, _log) = wantsCopy && _copy.Directory != Guid.Empty && _copy.Epoch < _servedEpoch
            ? (_copy.Directory, _copy.Epoch, _copy.Log.ToList())
            : (NewDirectory(id + 1000), 0, new List<Record>());
        _synced = _log.Count;
    }

    /// <summary>The managers have confirmed the start; the epoch goes to the disk before anything is served.</summary>
    /// <param name="version">The partition's version at the start. An older state may have made this broker the leader.</param>
    public void Register(long epoch, int version)
    {
        (Epoch, _directoryEpoch, _startVersion) = (epoch, epoch, version);
        _epochs = new EpochHistory();
        for (int i = 0; i < _log.Count; i++)
        {
            _epochs.Add(_log[i].Epoch, i);
        }
    }

    /// <summary>The managers tell the partition's state, in response to what this broker said in an epoch.</summary>
    public void Learn(PartitionState state, long heardIn, TimeSpan now)
    {
        _servedEpoch = Math.Max(_servedEpoch, heardIn);
        if (Epoch == 0 || state.Version < _startVersion || state.Version <= State?.Version)
        {
            return;
        }

        bool isReplica = state.Replicas.Contains(id);
        bool isOtherEpoch = State?.LeaderEpoch != state.LeaderEpoch || State.Replicas.Contains(id) != isReplica;
        State = state;
        if (!isOtherEpoch)
        {
            Leader?.Learn(state, now);
            return;
        }

        (Leader, _follower) = (null, null);
        if (!isReplica)
        {
            if (state.Leader != PartitionState.NoLeader && state.Left.Contains(Id))
            {
                Truncate(0);
            }
            return;
        }

        if (state.Leader == id)
        {
            Leader = new PartitionLeader(id, Epoch, state, _epochs, _log.Count, settings, now);
            Leader.Sync(mistake == Mistake.LeaderDoesNotSync ? _log.Count : _synced, now);
            return;
        }

        if (mistake == Mistake.CutAtHighWatermark && _knownWatermark < _log.Count)
        {
            Truncate(_knownWatermark);
        }
        _follower = new PartitionFollower(id, Epoch, state.LeaderEpoch, _epochs);
    }

    public void Sync(TimeSpan now)
    {
        _synced = _log.Count;
        Leader?.Sync(_synced, now);
    }

    /// <summary>Writes a record as the leader.</summary>
    /// <returns>The offset after it.</returns>
    public long Write(int value, TimeSpan now)
    {
        Append(new Record(State!.LeaderEpoch, value));
        Leader!.Append(_log.Count);
        if (mistake == Mistake.LeaderDoesNotSync)
        {
            Leader.Sync(_log.Count, now);
        }
        return _log.Count;
    }

    /// <summary>What to ask the managers for as the leader.</summary>
    public SetChange? Propose(TimeSpan now)
    {
        if (mistake != Mistake.NewMembersNotCounted)
        {
            return Leader?.Propose(now);
        }

        // Whoever has what is committed comes in, without a word to the leader's reckoning.
        ReplicaRequest[] ready = [.. _heard.Where(r =>
            r.LeaderEpoch == State?.LeaderEpoch && (r.Synced >= Leader?.HighWatermark || State.InSync.Contains(r.Broker)))];
        return Leader is not null && ready.Length >= State!.InSync.Length
            ? new SetChange(id, State.LeaderEpoch, State.Version, [(id, Epoch), .. ready.Select(static r => (r.Broker, r.BrokerEpoch))])
            : null;
    }

    public ReplicaRequest? RequestFetch() => _follower?.Next(_log.Count, mistake == Mistake.FollowerDoesNotSync ? _log.Count : _synced);

    public (ReplicaResponse Answer, Record[] Records) Respond(ReplicaRequest request, TimeSpan now)
    {
        ReplicaRequest seen = mistake == Mistake.DivergingLogsKept && request.End > 0 && request.End <= _log.Count
            ? request with { LastEpoch = _log[(int)request.End - 1].Epoch }
            : request;
        _heard.RemoveAll(r => r.Broker == request.Broker);
        _heard.Add(request);
        ReplicaResponse answer = Leader!.Fetch(seen, now) with { To = request };
        return (answer, answer.Result == ReplicaResult.Records ? [.. _log.Skip((int)request.End).Take(20)] : []);
    }

    public void Take(ReplicaResponse answer, Record[] records)
    {
        bool isLate = _follower is null || !_follower.IsFor(answer, _log.Count);
        if (_follower is null || answer.Result == ReplicaResult.OtherEpoch || (isLate && mistake != Mistake.LateAnswersTaken))
        {
            return;
        }

        if (answer.Result == ReplicaResult.Diverges)
        {
            Truncate(_follower.TruncationOffset(answer, _log.Count));
            return;
        }

        Array.ForEach(records, Append);
        _knownWatermark = Math.Min(_log.Count, Math.Max(_knownWatermark, answer.HighWatermark));
    }

    private static Guid NewDirectory(int number) => new(number + 1, 0, 0, new byte[8]);

    private void Append(Record record)
    {
        _epochs.Add(record.Epoch, _log.Count);
        _log.Add(record);
    }

    private void Truncate(long offset)
    {
        _log.RemoveRange((int)offset, _log.Count - (int)offset);
        _epochs.Truncate(offset);
        _synced = Math.Min(_synced, _log.Count);
    }
}

/// <summary>A record, and the epoch of the leader that took it.</summary>
internal readonly record struct Record(int Epoch, int Value);
