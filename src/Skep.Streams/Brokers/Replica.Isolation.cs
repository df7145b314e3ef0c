using Skep.Kafka;

namespace Skep.Streams.Brokers;

/// <summary>
/// Finds out without the managers whether another replica may have become the leader. A follower that knows of a new leader stops
/// fetching from this one, so a leader whose in-sync followers all fetch can continue even while the managers have no quorum.
/// </summary>
internal sealed partial class Replica
{
    private static readonly TimeSpan MaxFollowerSilence = TimeSpan.FromSeconds(2.5);

    // When each follower has last fetched. Null while the managers respond.
    private Dictionary<int, TimeSpan>? _lastFetches;
    private TimeSpan _probedSince;

    /// <summary>Whether it refuses clients as a former leader would, although it has not learned of a successor.</summary>
    public bool IsIsolated { get; private set; }

    /// <summary>Call it about twice per second while the managers are silent.</summary>
    /// <param name="mayBeFenced">Whether that has lasted long enough for them to elect another leader.</param>
    /// <returns>Whether any follower responds.</returns>
    public bool CheckIsolation(TimeSpan now, bool mayBeFenced)
    {
        lock (_log.Gate)
        {
            if (_leader is not { State: var state })
            {
                return false;
            }

            if (_lastFetches is null)
            {
                (_lastFetches, _probedSince) = ([], now);
            }

            // An idle follower's fetch waits without a timeout. A response makes it fetch again.
            SendToFollowers();
            bool IsSilent(int replica) => now - _lastFetches.GetValueOrDefault(replica, _probedSince) >= MaxFollowerSilence;
            int[] successors = [.. state.InSync.Concat(state.Eligible).Where(replica => replica != _self!.Id)];
            bool wasIsolated = IsIsolated;
            IsIsolated = mayBeFenced && Array.Exists(successors, IsSilent);
            if (IsIsolated && !wasIsolated)
            {
                EndWaits(KafkaError.NotLeader);
            }

            return _lastFetches.Keys.Any(replica => !IsSilent(replica));
        }
    }

    /// <summary>The managers respond again.</summary>
    public void EndIsolation()
    {
        lock (_log.Gate)
        {
            (_lastFetches, IsIsolated) = (null, false);
        }
    }
}
