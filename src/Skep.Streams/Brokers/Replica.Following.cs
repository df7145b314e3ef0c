using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>A follower's connection to its leader, as the follower sees it.</summary>
internal interface ILeaderLink
{
    /// <summary>Called when the replica has a request for the leader.</summary>
    void RequestFetch(Replica replica);
}

/// <summary>A leader's response, with the fields that a follower's log needs in addition to the replication rules.</summary>
/// <param name="LogStart">The offset of the leader's first record.</param>
/// <param name="HasMore">Whether the leader has more records than it sends.</param>
internal readonly record struct LeaderResponse(ReplicaResponse Response, long LogStart, bool HasMore)
{
    /// <summary>Whether the leader is of Skep 0.2.0, which verifies nothing, and skips records that its log lacks.</summary>
    public bool IsUnchecked { get; init; }

    /// <summary>Whether the leader may have lost the records before its start, so that a follower keeps them. Null from 0.3.0.</summary>
    public bool? IsStartUnchecked { get; init; }

    /// <summary>The replica that starts before the leader's unchecked start, if any. The next leader must know of it too.</summary>
    public EarlierStart? EarlierStart { get; init; }

    /// <summary>The offset below which no replica needs tombstones and markers now.</summary>
    public long PurgeableBefore { get; init; }

    /// <summary>The offset below which the leader may lack them.</summary>
    public long PurgedBefore { get; init; }
}

internal sealed partial class Replica
{
    private static readonly TimeSpan OtherEpochPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(1);

    private ILeaderLink? _toLeader;
    private long _leaderWatermark;
    private bool _isUsed;

    // Whether the leader has confirmed in this epoch that this log is a prefix of its own.
    private bool _isMatched;
    private bool _wantsVerification;

    /// <summary>The committed records that this replica lacks, according to its leader's last response.</summary>
    public long Lag => Math.Max(0, _leaderWatermark - End);

    /// <summary>Why this follower keeps refusing its leader's records; null if it does not.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Follows the leader over a connection.</summary>
    public void Follow(ILeaderLink? link)
    {
        lock (_log.Gate)
        {
            _toLeader = link;
            FetchFromLeader();
        }
    }

    /// <summary>The leader to follow; null if there is none.</summary>
    public int? LeaderToFollow => _follower is null ? null : State?.Leader;

    /// <summary>
    /// Whether this replica is copying the backlog of a partition that moves here. Once it is near the end, it gets new records as they
    /// arrive, and writes may wait for it.
    /// </summary>
    public bool IsCopying { get; private set; }

    /// <summary>The next fetch request; null if there is none.</summary>
    public ReplicaRequest? NextRequest()
    {
        lock (_log.Gate)
        {
            return _log.IsBusy || _follower is null ? null : _follower.Next(End, IsUnfit ? -1 : _log.Synced.Offset) with
            {
                LogStart = StartToSend,
                HighWatermark = _isMatched ? HighWatermark : -1,
                WantsVerification = _wantsVerification,
                IsFull = IsOutOfSpace,
                ExpiredBefore = _log.Compaction.ExpiredBefore,
                PurgeableBefore = _purgeableBefore,
            };
        }
    }

    /// <summary>Handles a leader's response.</summary>
    /// <returns>The delay before the next fetch, unless this replica triggers it itself.</returns>
    public TimeSpan? Take(in LeaderResponse received, ReadOnlySpan<byte> records)
    {
        lock (_log.Gate)
        {
            ReplicaResponse response = received.Response;
            if (_follower is not { } follower || _log.IsBusy || !follower.IsFor(response, End))
            {
                return null;
            }

            (IsCopying, _needsTick) = (false, true);
            if (response.Result == ReplicaResult.OtherEpoch)
            {
                // One of the two brokers has stale metadata.
                return OtherEpochPause;
            }

            LeaderResponse leader = NoteLeaderStart(received, follower);
            if (leader.LogStart > End)
            {
                // The leader has deleted the records that this replica needs next.
                StartOver(leader);
                return null;
            }

            if (response.Result == ReplicaResult.Diverges)
            {
                // A leader without a common epoch knows nothing of the records before its start.
                long firstComparable = leader.IsStartUnchecked == true && response.Epoch == EpochHistory.None ? leader.LogStart : 0;
                _log.Truncate(Math.Max(firstComparable, follower.TruncationOffset(response, End)));

                // If there was nothing to truncate, no sync triggers the next fetch.
                return follower.EndWithoutEpoch == End && !_log.IsBusy ? TimeSpan.Zero : null;
            }

            bool lacksFirstRecords = MayCopyAgain && Start > leader.LogStart;
            EndStartComparison();
            _copiedAgainFor = lacksFirstRecords ? new FirstRecords(leader.LogStart, Start, State!.Leader) : _copiedAgainFor;
            if (lacksFirstRecords || MayHaveDivergedBeforeStart(leader) || MayMissTombstones(leader))
            {
                StartOver(leader);
                return null;
            }

            (_isMatched, _leaderWatermark) = (true, response.HighWatermark);
            FollowStart(leader);
            TimeSpan? pause = !records.IsEmpty ? Store(leader, records) : leader.HasMore && IsOutOfSpace ? RefusalPause : null;
            _log.Commit(response.HighWatermark);
            ExplainLeaderStart(leader);
            NotePurging(leader.PurgeableBefore, leader.PurgedBefore);
            IsCopying = pause is null && leader.HasMore && State is { IsMoving: true } state && !state.InSync.Contains(_self!.Id)
                && !state.Before.Contains(_self.Id);
            if (pause is null && (leader.HasMore || _log.IsSynced))
            {
                FetchFromLeader();
            }

            return pause;
        }
    }

    // Appends the batches that are intact and continue the log. Returns a pause if it is not all of them.
    private TimeSpan? Store(in LeaderResponse leader, ReadOnlySpan<byte> records)
    {
        _isUsed = true;
        if (!TryTakeSpace(records.Length, mayUseMargin: true))
        {
            return RefusalPause;
        }

        try
        {
            int length = CountSound(records, out RecordBatch first);
            if (length > 0 && first.BaseOffset > End && leader.IsUnchecked && first.BaseOffset <= leader.Response.HighWatermark
                && first.BaseOffset - End <= int.MaxValue)
            {
                Span<byte> placeholder = stackalloc byte[Placeholder.Bytes];
                Placeholder.Write(placeholder, End, first.BaseOffset, End > Start ? _log.LastEpoch : first.LeaderEpoch);
                _log.Append(placeholder);
            }

            bool isNext = length > 0 && _log.IsNext(first) && first.LeaderEpoch <= State!.LeaderEpoch;
            if (isNext)
            {
                _log.Append(records[..length]);
            }

            bool isAgain = _wantsVerification && !isNext;
            _wantsVerification = !isNext || length < records.Length;
            Refusal = isAgain ? $"the batch that it sends for offset {End} is corrupt, or does not continue this log" : null;
            return isAgain ? RefusalPause : _wantsVerification ? TimeSpan.Zero : null;
        }
        catch (DiskException e) when (e.IsFull)
        {
            return RefusalPause;
        }
    }

    // The bytes of the intact batches that follow one another.
    private int CountSound(ReadOnlySpan<byte> records, out RecordBatch first)
    {
        first = default;
        (int length, long next, int epoch) = (0, -1, 0);
        while (RecordBatch.TryReadHeader(records[length..], out _) && RecordBatch.TryRead(records[length..], out RecordBatch batch)
            && (length == 0 || (batch.BaseOffset == next && batch.LeaderEpoch >= epoch && batch.LeaderEpoch <= State!.LeaderEpoch))
            && batch.IsIntact)
        {
            first = length == 0 ? batch : first;
            (length, next, epoch) = (length + batch.Bytes.Length, batch.LastOffset + 1, batch.LeaderEpoch);
        }

        return length;
    }

    private void FetchFromLeader()
    {
        if (_follower is not null)
        {
            _toLeader?.RequestFetch(this);
        }
    }
}
