using Skep.Streams.Compaction;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>
/// Each replica compacts its own log, but a tombstone or marker is removed only when every replica, in sync or not, has removed the records
/// that it deletes. A log that took no part in this agreement, and ends before such a tombstone, is copied again from its start.
/// </summary>
internal sealed partial class Replica
{
    // Each follower's CompactionProgress.ExpiredBefore, as it has reported in this epoch.
    private readonly Dictionary<int, long> _followersExpired = [];

    // The lowest ExpiredBefore of all replicas, according to the leader.
    private long _purgeableBefore;

    // The leader that this log has been copied from since it was empty.
    private (int LeaderEpoch, long PurgedBefore)? _copiedFrom;

    // Whether another replica's repair waits until this one is compacted.
    private bool _delaysRepair;

    public bool IsCompacted => Settings.Log.Compaction is not null;

    /// <summary>Lets tombstones expire, and begins a round if one is due.</summary>
    /// <param name="isRetry">Whether the last round failed. It may have shrunk the dirty segments, so their share does not count.</param>
    public CompactionRound? BeginCompaction(bool isRetry)
    {
        lock (_log.Gate)
        {
            if (State is not { } state || _log.Settings.Compaction is not { } settings)
            {
                return null;
            }

            CompactionProgress progress = _log.Compaction;
            if (progress.Expire(_log.NowMs, settings.DeleteRetentionMs))
            {
                FetchFromLeader();
            }

            long ExpiredAt(int replica) => replica == _self!.Id ? progress.ExpiredBefore : _followersExpired.GetValueOrDefault(replica);
            if (_leader is not null)
            {
                long everywhere = state.Replicas.Min(ExpiredAt);
                NotePurging(everywhere, everywhere);
                HearFollowers();
                RespondWhere(everywhere, static (request, offset) => request.PurgeableBefore < offset);
                _needsTick = true;
            }

            long purgeable = Math.Min(_purgeableBefore, progress.ExpiredBefore);
            settings = isRetry ? settings with { MinDirtyRatio = 0 } : settings;
            _delaysRepair &= MayHaveDeletedKeys(Start);
            long? due = _delaysRepair ? _log.PrepareOverdueCompaction() : _log.PrepareCompaction(settings, purgeable);
            if (due is not { } limit)
            {
                return null;
            }

            _compactsBefore = Math.Max(_compactsBefore, limit);
            return new CompactionRound(_log, limit, purgeable);
        }
    }

    private void NotePurging(long purgeableBefore, long purgedBefore)
    {
        _purgeableBefore = purgeableBefore;
        _log.Compaction.PurgedBefore = Math.Max(_log.Compaction.PurgedBefore, Math.Min(purgedBefore, End));
    }

    // An old copy of a disk still has values whose tombstones the other replicas have removed, so it must be compacted before it repairs
    // them. A log that awaits a repair itself cannot be compacted, and two such logs would wait for each other.
    private bool MayHaveDeletedKeys(long from) =>
        IsCompacted && Math.Max(from, _log.Compaction.CleanBefore) < _log.Compaction.PurgedBefore && !_log.AwaitsRepair;

    // Such a log lacks committed records, so no election relies on it.
    private bool MayMissTombstones(in LeaderResponse leader)
    {
        (int, long) source = (State!.LeaderEpoch, leader.PurgedBefore);
        _copiedFrom = End == Start ? source : _copiedFrom;
        return End < leader.PurgedBefore && _copiedFrom != source;
    }
}
