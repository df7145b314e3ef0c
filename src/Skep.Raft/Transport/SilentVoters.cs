namespace Skep.Raft.Transport;

/// <summary>
/// Detects peers that do not respond to repeated vote requests. The stream to a frozen peer stays open, so a member that cannot win an
/// election would otherwise consider that peer reachable.
/// </summary>
internal sealed class SilentVoters
{
    /// <summary>How long a peer may leave requests for votes pending. A member without a leader repeats them more often.</summary>
    public const int TimeoutMs = 5000;

    private readonly Dictionary<ulong, (long FirstMs, long LastMs)> _requested = [];
    private readonly Lock _gate = new();

    /// <summary>A vote request was sent to a peer.</summary>
    public void Requested(ulong peer, long nowMs)
    {
        lock (_gate)
        {
            bool continues = _requested.TryGetValue(peer, out (long FirstMs, long LastMs) before) && nowMs - before.LastMs < TimeoutMs;
            _requested[peer] = (continues ? before.FirstMs : nowMs, nowMs);
        }
    }

    /// <summary>A message of a peer has arrived.</summary>
    public void Heard(ulong peer)
    {
        lock (_gate)
        {
            _requested.Remove(peer);
        }
    }

    /// <summary>Whether a peer is silent. Followers do not talk to each other, so this is known only while votes are requested.</summary>
    public bool Has(ulong peer, long nowMs)
    {
        lock (_gate)
        {
            return _requested.TryGetValue(peer, out (long FirstMs, long LastMs) requested)
                && requested.LastMs - requested.FirstMs >= TimeoutMs && nowMs - requested.LastMs < TimeoutMs;
        }
    }
}
