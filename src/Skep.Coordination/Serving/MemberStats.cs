namespace Skep.Coordination.Serving;

/// <summary>A member's counters since its start, or since <c>srst</c>.</summary>
internal sealed class MemberStats
{
    public long Received { get; set; }

    public long Sent { get; set; }

    public Latencies Latencies { get; } = new();

    /// <summary>Pending requests of all connections.</summary>
    public int Outstanding { get; set; }

    /// <summary>Their size.</summary>
    public long OutstandingSizeBytes { get; set; }

    /// <summary>Connections rejected because of a connection limit.</summary>
    public long ConnectionsRefused { get; set; }

    /// <summary>Failed authentications.</summary>
    public long AuthFailures { get; set; }

    /// <summary>Connections closed because of an oversized or malformed frame.</summary>
    public long BadFrames { get; set; }

    /// <summary>Writes beyond a quota that were applied or refused while this member led.</summary>
    public long OverQuotas { get; set; }

    public long ExpiredSessions { get; set; }

    public long WatchesFired { get; set; }

    public void Reset()
    {
        (Received, Sent) = (0, 0);
        Latencies.Reset();
    }
}
