using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>
/// What the leader of a partition knows in one leader epoch: how far each follower is, up to where records are committed, and which
/// replicas ought to be in sync. A record is committed when every in-sync replica has it on disk.
/// </summary>
public sealed class PartitionLeader
{
    private readonly int _broker;
    private readonly long _brokerEpoch;
    private readonly EpochHistory _epochs;
    private readonly TimeSpan _maxLag;
    private readonly long _epochStart;
    private readonly Dictionary<int, Progress> _followers;

    // The replicas that the managers may have put in sync since the state that is known here.
    private readonly HashSet<int> _proposed = [];

    /// <param name="epochs">The epochs of its log, which get this one.</param>
    /// <param name="end">The end of its log.</param>
    public PartitionLeader(
        int broker, long brokerEpoch, PartitionState state, EpochHistory epochs, long end, ReplicationSettings settings, TimeSpan now)
    {
        (_broker, _brokerEpoch, State, _epochs, _epochStart, End) = (broker, brokerEpoch, state, epochs, end, end);
        (MinInSync, _maxLag) = (settings.MinInSync, settings.MaxLag);
        epochs.Add(state.LeaderEpoch, end);
        _followers = state.Replicas.Where(r => r != broker)
            .ToDictionary(static r => r, r => new Progress { CaughtUp = state.InSync.Contains(r) ? now : null });
    }

    /// <summary>The latest state that is known here.</summary>
    public PartitionState State { get; private set; }

    /// <summary>The end of the log.</summary>
    public long End { get; private set; }

    /// <summary>Up to where the log is on this broker's disk.</summary>
    public long Synced { get; private set; }

    /// <summary>Up to where records are committed. Readers get no others. It is 0 until the in-sync replicas have fetched.</summary>
    public long HighWatermark { get; private set; }

    /// <summary>The in-sync replicas without which no record is committed.</summary>
    public int MinInSync { get; set; }

    /// <summary>Whether a write with acks=all may start.</summary>
    public bool HasEnoughInSync => State.HasEnoughInSync(MinInSync);

    /// <summary>Whether the managers accept in-sync replicas without the leader, and then elect one of them.</summary>
    internal bool MayResign { get; set; }

    /// <summary>Whether another replica should lead, because this one cannot write or lacks records.</summary>
    internal bool WantsToResign { get; set; }

    /// <summary>The log's start, if a follower must keep its records before it although no epoch proves that they match.</summary>
    internal long? UncheckedStart { get; set; }

    /// <summary>Records have been written to the log.</summary>
    public void Append(long end) => End = end;

    /// <summary>The log is on this broker's disk up to an offset.</summary>
    public void Sync(long offset, TimeSpan now)
    {
        Synced = Math.Max(Synced, offset);
        Commit(now);
    }

    /// <summary>Handles a follower's fetch, which also reports its progress.</summary>
    public ReplicaResponse Fetch(ReplicaRequest request, TimeSpan now)
    {
        ReplicaResponse response = Respond(request);
        if (response.Result != ReplicaResult.Records)
        {
            return response;
        }

        _followers[request.Broker].Hear(request, End, now);
        Commit(now);
        return response with { HighWatermark = HighWatermark };
    }

    /// <summary>The response to an earlier fetch. It does not prove that the follower is still alive.</summary>
    public ReplicaResponse Respond(ReplicaRequest request)
    {
        if (request.LeaderEpoch != State.LeaderEpoch || !_followers.TryGetValue(request.Broker, out Progress? follower)
            || request.BrokerEpoch < follower.BrokerEpoch)
        {
            return new ReplicaResponse(request, ReplicaResult.OtherEpoch, 0);
        }

        // A follower without a record may still begin after offset 0, where the records before that are deleted.
        (int epoch, long epochEnd) = request.LastEpoch == EpochHistory.None
            ? (EpochHistory.None, End)
            : _epochs.EndOf(request.LastEpoch, End);
        bool endsAtUncheckedStart = epoch == EpochHistory.None && request.End == UncheckedStart;
        if (request.End > 0 && !endsAtUncheckedStart && (epoch != request.LastEpoch || request.End > epochEnd))
        {
            return new ReplicaResponse(request, ReplicaResult.Diverges, HighWatermark, epoch, epochEnd);
        }

        return new ReplicaResponse(request, ReplicaResult.Records, HighWatermark);
    }

    /// <summary>
    /// The ISR change to request from the managers; null if none is needed. Repeat it until the state changes, because a response may be
    /// lost.
    /// </summary>
    public SetChange? Propose(TimeSpan now)
    {
        Commit(now); // a follower that has stopped fetching must not hold back the high watermark
        ImmutableArray<int> wanted = [.. State.Replicas.Where(r => r == _broker || ShouldBeInSync(r, now))];
        if (MayResign && Successors(wanted) is { IsEmpty: false } successors)
        {
            wanted = successors;
        }

        if (wanted.Length == State.InSync.Length && wanted.All(State.InSync.Contains) && _proposed.All(State.InSync.Contains))
        {
            return null;
        }

        _proposed.UnionWith(wanted);
        long EpochOf(int replica) => replica == _broker ? _brokerEpoch : _followers[replica].BrokerEpoch;
        return new SetChange(_broker, State.LeaderEpoch, State.Version, [.. wanted.Select(r => (r, EpochOf(r)))]);
    }

    /// <summary>The managers have changed the state, and this broker still leads in the same epoch.</summary>
    public void Learn(PartitionState state, TimeSpan now)
    {
        if (state.Version <= State.Version)
        {
            return;
        }

        foreach (int left in State.InSync.Where(r => r != _broker && !state.InSync.Contains(r)))
        {
            _followers[left].Forget();
        }

        // Replicas come and go by a move, and clients notice nothing.
        foreach (int gone in _followers.Keys.Except(state.Replicas))
        {
            _followers.Remove(gone);
        }

        foreach (int added in state.Replicas.Where(r => r != _broker))
        {
            _followers.TryAdd(added, new Progress());
        }

        State = state;
        _proposed.Clear();
        Commit(now);
    }

    /// <summary>Makes the out-of-sync followers prove again that they have caught up.</summary>
    internal void ForgetProgressOfOutOfSync()
    {
        foreach ((int replica, Progress follower) in _followers)
        {
            if (!State.InSync.Contains(replica))
            {
                follower.Forget();
            }
        }
    }

    /// <summary>
    /// Whether writes and deletions wait for a follower. Those that may be in sync already count, and those that may have left still do.
    /// So do those that are about to come in: under steady load they would never have all that is committed.
    /// </summary>
    internal bool WaitsFor(int replica, TimeSpan now) =>
        State.InSync.Contains(replica) || _proposed.Contains(replica) || IsComing(_followers[replica], now);

    /// <summary>Whether a follower must keep its log's end, because it may be elected, or its progress has been counted.</summary>
    internal bool ReliesOn(int replica, long brokerEpoch) =>
        State.InSync.Contains(replica) || State.Eligible.Contains(replica) || State.Suspect.Contains(replica)
        || _followers.GetValueOrDefault(replica)?.BrokerEpoch == brokerEpoch;

    // The in-sync replicas to hand the partition to; none if this broker is to keep it.
    private ImmutableArray<int> Successors(ImmutableArray<int> wanted)
    {
        if (WantsToResign)
        {
            return [.. wanted.Where(r => r != _broker && State.InSync.Contains(r))];
        }

        // If enough followers to continue all fall behind at once, it is more likely that this broker is partitioned from them.
        int minimum = Math.Min(MinInSync, State.ReplicationFactor);
        return wanted.Length < minimum && State.InSync.Where(r => r != _broker && !_followers[r].IsUnfit).ToImmutableArray() is var others
            && others.Length >= minimum ? others : [];
    }

    private bool ShouldBeInSync(int replica, TimeSpan now)
    {
        Progress follower = _followers[replica];
        return State.InSync.Contains(replica) ? KeepsUp(follower, now) : IsComing(follower, now) && follower.Synced >= HighWatermark;
    }

    private bool KeepsUp(Progress follower, TimeSpan now) => now - follower.CaughtUp <= _maxLag;

    // Before the beginning of this epoch there may be committed records that the leader does not know to be committed.
    private bool IsComing(Progress follower, TimeSpan now) =>
        follower.IsNear && KeepsUp(follower, now) && follower.Synced >= _epochStart;

    private void Commit(TimeSpan now)
    {
        if (!HasEnoughInSync)
        {
            return;
        }

        long committed = Synced;
        foreach ((int replica, Progress follower) in _followers)
        {
            if (WaitsFor(replica, now))
            {
                committed = Math.Min(committed, follower.Synced);
            }
        }

        HighWatermark = Math.Max(HighWatermark, committed);
    }

    private sealed class Progress
    {
        private static readonly TimeSpan ShortRound = TimeSpan.FromMilliseconds(200);

        // The log end at a point in time, kept until the follower reaches it.
        private (long End, TimeSpan Time)? _mark;
        private TimeSpan _round = TimeSpan.MaxValue;

        public long BrokerEpoch { get; private set; }

        public long Synced { get; private set; }

        /// <summary>The latest time up to which the follower is known to have everything; null if there is none.</summary>
        public TimeSpan? CaughtUp { get; set; }

        /// <summary>
        /// Whether the follower is as close to the end as it will get. Writes wait for a follower that joins the ISR, so one that is still
        /// catching up stays out.
        /// </summary>
        public bool IsNear { get; private set; }

        /// <summary>Restarts the measurement: the follower may be dead, and proves otherwise by catching up.</summary>
        public void Forget() => (CaughtUp, _mark, _round, IsNear) = (null, null, TimeSpan.MaxValue, false);

        /// <summary>Whether the follower has asked to be left out, because it cannot write or lacks records.</summary>
        public bool IsUnfit { get; private set; }

        // A follower under steady load is never quite at the end. It keeps up if it soon has an earlier log end.
        public void Hear(ReplicaRequest request, long end, TimeSpan now)
        {
            if (request.BrokerEpoch > BrokerEpoch)
            {
                (BrokerEpoch, Synced, _mark, _round, IsNear) = (request.BrokerEpoch, 0, null, TimeSpan.MaxValue, false);
            }

            IsUnfit = request.Synced < 0;
            if (IsUnfit)
            {
                Forget();
                return;
            }

            Synced = Math.Max(Synced, request.Synced);
            if (Synced >= end)
            {
                (CaughtUp, _mark, IsNear) = (now, null, true);
            }
            else if (_mark is { } mark && Synced >= mark.End)
            {
                TimeSpan round = now - mark.Time;
                IsNear = round <= ShortRound || round > _round * 0.9;
                (CaughtUp, _mark, _round) = (mark.Time, null, round);
            }

            _mark ??= (end, now);
        }
    }
}
