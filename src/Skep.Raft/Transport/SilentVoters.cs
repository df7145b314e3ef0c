namespace Skep.Raft.Transport;

/// <summary>
/// Finds the peers that are asked for votes again and again, and send nothing. The stream to a frozen peer stays open, so without this a
/// member that cannot win an election would take that peer for reachable.
/// </summary>
internal sealed class SilentVoters
{
    /// <summary>How long a peer may leave requests for votes unanswered. A member without a leader repeats them more often.</summary>
    public const int TimeoutMs = 5000;

    private readonly Dictionary<ulong, (long FirstMs, long LastMs)> _asked = [];
    private readonly Lock _gate = new();

    /// <summary>A peer was asked for its vote.</summary>
    public void Asked(ulong peer, long nowMs)
    {
        lock (_gate)
        {
            bool goesOn = _asked.TryGetValue(peer, out (long FirstMs, long LastMs) before) && nowMs - before.LastMs < TimeoutMs;
            _asked[peer] = (goesOn ? before.FirstMs : nowMs, nowMs);
        }
    }

    /// <summary>A message of a peer has arrived.</summary>
    public void Heard(ulong peer)
    {
        lock (_gate)
        {
            _asked.Remove(peer);
        }
    }

    /// <summary>Whether a peer is silent. Followers do not speak with each other, so this holds only while the peer is asked.</summary>
    public bool Has(ulong peer, long nowMs)
    {
        lock (_gate)
        {
            return _asked.TryGetValue(peer, out (long FirstMs, long LastMs) asked)
                && asked.LastMs - asked.FirstMs >= TimeoutMs && nowMs - asked.LastMs < TimeoutMs;
        }
    }
}
