using Skep.Streams.Replication;

namespace Skep.Streams.Brokers;

/// <summary>
/// Following a leader of Skep 0.3.0, which may have lost its first records without knowing it. Its start counts as a deletion only if it
/// rises while this replica follows, or as far as retention explains it.
/// </summary>
internal sealed partial class Replica
{
    // The start in that leader's first response of this epoch.
    private long? _initialLeaderStart;

    // Until then this log's size says nothing about retention.
    private bool _hasCaughtUp;

    /// <summary>The records that this follower keeps although its leader of 0.3.0 lacks them; null if there are none.</summary>
    public (long From, long To, int Leader)? RecordsThatLeaderLacks
    {
        get
        {
            lock (_log.Gate)
            {
                return _hasCaughtUp && _initialLeaderStart is { } to && to > Start ? (Start, to, State!.Leader) : null;
            }
        }
    }

    // That leader lets only followers be in sync that have deleted all before its start.
    private long StartToSend => Math.Max(_log.SyncedStart, _initialLeaderStart ?? 0);

    // Fills in what that leader does not send.
    private LeaderResponse WithStartCheck(in LeaderResponse leader, PartitionFollower follower)
    {
        if (leader.IsStartUnchecked is not null || leader.IsUnchecked)
        {
            return leader;
        }

        _initialLeaderStart ??= leader.LogStart;
        if (leader.LogStart == 0 || leader.LogStart != _initialLeaderStart)
        {
            return leader;
        }

        if (leader.Response is { Result: ReplicaResult.Diverges, Epoch: EpochHistory.None })
        {
            follower.EndWithoutEpoch = leader.LogStart;
        }

        return leader with { IsStartUnchecked = true };
    }

    // The leader may have applied retention while this broker was restarting.
    private void DeleteExpiredBeforeLeaderStart()
    {
        if (_initialLeaderStart is { } leaderStart && leaderStart > Start)
        {
            _log.Delete(FindExpired(_log.NowMs, leaderStart));
        }
    }
}
