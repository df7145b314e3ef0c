using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>The offsets before a log's start that another broker has.</summary>
internal readonly record struct FirstRecords(long From, long To, int Holder);

/// <summary>What happens when the replicas' logs start at different offsets, and that may be a loss instead of a deletion.</summary>
internal sealed partial class Replica
{
    // A previous leader may have applied retention that the present one has yet to apply.
    private static readonly TimeSpan MaxTimeWithLaterStart = 2 * LocalBroker.RetentionPeriod;

    // Whether this follower has yet to compare its unchecked start with the leader's, in this epoch.
    private bool _comparesStart;

    // Since when this follower's log starts after the leader's, and where that one starts.
    private (TimeSpan Since, long Start, int Broker)? _laterStart;

    // Where the followers' logs start, while this replica leads with an unchecked start.
    private Dictionary<int, long>? _knownStarts;

    // The followers whose next fetch gets a response at once, because this leader has news about the log's start.
    private HashSet<int>? _followersToTell;

    // The records for which this log is copied again, until the broker has reported that.
    private FirstRecords? _copiedAgainFor;

    /// <summary>Returns the standing of a broker, which tells whether to wait for its return.</summary>
    public Func<int, BrokerStanding> StandingOf { get; init; } = static _ => BrokerStanding.Active;

    /// <summary>The records before this log's start that another replica keeps; null if there are none.</summary>
    public FirstRecords? MissingFirstRecords
    {
        get
        {
            lock (_log.Gate)
            {
                if (_log.EarlierStart is var (earlierStart, holder))
                {
                    return new FirstRecords(earlierStart, Start, holder);
                }

                if (_laterStart is not var (since, leaderStart, leader) || leaderStart >= Start)
                {
                    return null;
                }

                return _clock() - since >= MaxTimeWithLaterStart ? new FirstRecords(leaderStart, Start, leader) : null;
            }
        }
    }

    /// <summary>The followers whose start is known; null unless another one may have records that no known replica has.</summary>
    public int[]? ComparedFollowers
    {
        get
        {
            lock (_log.Gate)
            {
                if (!_log.IsStartUnchecked || _log.EarlierStart?.Start == 0)
                {
                    return null;
                }

                return _leader is null ? [] : [.. _knownStarts!.Keys];
            }
        }
    }

    // Whether this log is discarded if the leader's starts earlier.
    private bool MayCopyAgain => _log.IsStartUncertain || _comparesStart;

    /// <summary>The records for which this log was discarded since the last call; null if it was not.</summary>
    public FirstRecords? TakeReasonToCopyAgain()
    {
        lock (_log.Gate)
        {
            FirstRecords? records = _copiedAgainFor;
            _copiedAgainFor = null;
            return records;
        }
    }

    // A move removes replicas once the others are in sync. So a copy of this log must not complete it while a follower may have more.
    private bool MayReplaceFirstRecords(PartitionState state, ReplicaRequest request)
    {
        if (!_log.IsStartUnchecked || !state.IsMoving || state.InSync.Contains(request.Broker))
        {
            return false;
        }

        if (state.Before.Contains(request.Broker))
        {
            // Writes may need an original replica. It waits if it might be the next leader, or if the move waits for no new replica.
            return (BlocksMove(state) && request.LogStart > _log.EarlierStart?.Start) || MayCompleteRemovalOfHolder(state, request);
        }

        foreach (int replica in state.Before)
        {
            if (AwaitsFirstFetch(state, replica) || MayHaveMore(state, replica, request))
            {
                return true;
            }
        }

        return false;
    }

    // A lost broker may still return with the records. While the move's target includes it, new replicas need not wait.
    private bool AwaitsFirstFetch(PartitionState state, int replica) =>
        replica != state.Leader && !_followerStarts.ContainsKey(replica) && StandingOf(replica) switch
        {
            BrokerStanding.Removed => false,
            BrokerStanding.Lost => !state.Target.Contains(replica),
            _ => true,
        };

    // Their progress was counted under the previous state, in which their joining may not have ended a move.
    private void RecheckJoiningFollowers(PartitionState state)
    {
        if (_log.IsStartUnchecked && state.IsMoving)
        {
            _leader?.ForgetProgressOfOutOfSync();
        }
    }

    private bool MayCompleteRemovalOfHolder(PartitionState state, ReplicaRequest request)
    {
        bool removesHolder = false;
        foreach (int replica in state.Replicas)
        {
            if (!state.Before.Contains(replica) && !state.InSync.Contains(replica))
            {
                return false;
            }

            removesHolder |= !state.Target.Contains(replica) && MayHaveMore(state, replica, request);
        }

        return removesHolder && state.Target.Contains(request.Broker);
    }

    // Whether a replica may start before both this log and the requesting follower's.
    private bool MayHaveMore(PartitionState state, int replica, ReplicaRequest request) =>
        EarliestPossibleStart(state, replica) < Math.Min(Start, request.LogStart);

    // Only one holder is stored with the log. So once earlier records are known, any replica that has not fetched yet may have them.
    private long EarliestPossibleStart(PartitionState state, int replica)
    {
        if (replica == state.Leader || StandingOf(replica) == BrokerStanding.Removed)
        {
            return Start;
        }

        if (_knownStarts!.TryGetValue(replica, out long known))
        {
            return known;
        }

        return _log.EarlierStart?.Start ?? Start;
    }

    private void LeadWithUncheckedStart()
    {
        (_laterStart, _unexplainedLeaderStart) = (null, null);
        _leader!.UncheckedStart = _log.IsStartUnchecked ? Start : null;
        _knownStarts = _log.IsStartUnchecked ? [] : null;
        if (_log.EarlierStart is var (start, holder))
        {
            _knownStarts![holder] = start;
        }
    }

    // Whether a move waits for this leader to resign, so that the new replicas copy the follower that has more.
    private bool BlocksMove(PartitionState state) =>
        state.IsMoving && _log.EarlierStart is var (_, follower) && state.InSync.Contains(follower);

    private void EndStartComparison()
    {
        _comparesStart = false;
        _log.AcceptStart();
    }

    // The leader accepts a log that ends at its unchecked start without comparing epochs. Only committed records are certain to match.
    private bool MayHaveDivergedBeforeStart(in LeaderResponse leader) =>
        leader.IsStartUnchecked == true && !_isMatched && End == leader.LogStart && HighWatermark < End;

    private void StartOver(in LeaderResponse leader)
    {
        // A crash between these steps must not leave a doubtful start that counts as checked.
        bool isUnchecked = leader.IsStartUnchecked == true;
        _log.MarkStart(isUnchecked || _log.IsStartUnchecked);
        _log.Restart(leader.LogStart);
        _log.MarkStart(isUnchecked);
        _log.NoteEarlierStart(null);
        _laterStart = null;
    }

    private void FollowStart(in LeaderResponse leader)
    {
        if (leader.IsStartUnchecked != true)
        {
            _log.Delete(leader.LogStart);
        }

        // A leader of 0.3.0 knows nothing about its start, so it casts no new doubt on this one.
        if (leader.IsStartUnchecked is { } isUnchecked && _initialLeaderStart is null && Start == leader.LogStart)
        {
            _log.MarkStart(isUnchecked);
        }

        _laterStart = Start > leader.LogStart ? (_laterStart?.Since ?? _clock(), leader.LogStart, State!.Leader) : null;
        EarlierStart earliest = leader.EarlierStart is { } told && told.Broker != _self!.Id && State!.Replicas.Contains(told.Broker)
            ? told
            : new EarlierStart(leader.LogStart, State!.Leader);
        _log.NoteEarlierStart(earliest.Start < Start ? earliest : null);
    }

    private void NoteFollowerStart(PartitionState state, ReplicaRequest request)
    {
        if (!_log.IsStartUnchecked)
        {
            return;
        }

        // A follower that ends before this log's start cannot continue its own, and starts over.
        _knownStarts![request.Broker] = request.End >= Start ? request.LogStart : Start;
        if (NoFollowerStartsEarlier(state))
        {
            ConfirmStart();
        }
        else
        {
            UpdateHolder(state);
        }
    }

    private void UpdateHolder(PartitionState state)
    {
        if (!_log.IsStartUnchecked)
        {
            return;
        }

        EarlierStart? holder = ChooseHolder(state);
        if (holder != _log.EarlierStart)
        {
            _log.NoteEarlierStart(holder);
            AnnounceStart();
        }
    }

    // The follower that starts first. A known start wins over an assumed one, and then an in-sync follower, since it can take over.
    // One that the move has added comes last, because it may have copied nothing yet.
    private EarlierStart? ChooseHolder(PartitionState state)
    {
        EarlierStart? chosen = null;
        (long Start, bool IsAssumed, bool IsOutOfSync, bool IsNew) best = (Start, false, false, false);
        foreach (int replica in state.Replicas)
        {
            long start = EarliestPossibleStart(state, replica);
            bool isNew = state.IsMoving && !state.Before.Contains(replica);
            (long, bool, bool, bool) rank = (start, !_knownStarts!.ContainsKey(replica), !state.InSync.Contains(replica), isNew);
            if (rank.CompareTo(best) < 0)
            {
                (chosen, best) = (new EarlierStart(start, replica), rank);
            }
        }

        return chosen;
    }

    private bool NoFollowerStartsEarlier(PartitionState state)
    {
        foreach (int replica in state.Replicas)
        {
            if (replica != state.Leader && _followerStarts.GetValueOrDefault(replica) < Start)
            {
                return false;
            }
        }

        return true;
    }

    // From here on the records before this leader's start count as deleted.
    private void ConfirmStart()
    {
        _log.MarkStart(isUnchecked: false);
        AnnounceStart();
    }

    // A fetch that is in transit would wait until the next write.
    private void AnnounceStart()
    {
        _followersToTell = [.. State!.Replicas];
        SendToFollowers();
    }
}
