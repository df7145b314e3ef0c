namespace Skep.Raft;

/// <summary>Why a member needs ticks.</summary>
internal enum TickCause
{
    /// <summary>It leads, and there is no other member.</summary>
    None,

    /// <summary>It leads, and must send heartbeats.</summary>
    Heartbeats,

    /// <summary>It leads, and a member lacks entries or the commit index.</summary>
    Laggards,

    /// <summary>It follows, and must detect the loss of its leader.</summary>
    Leader,

    /// <summary>It knows of no leader.</summary>
    Election,
}

/// <summary>
/// Schedules a group's next tick: often under load, so that followers learn of commits quickly; less often when idle; and rarely if there
/// is no other member.
/// </summary>
internal sealed class TickPace(int heartbeatMs)
{
    private const int QuietTicks = 8;
    private const int LonePeriodMs = 2000;

    /// <summary>When idle, a follower's status and its read timeouts are at most this late.</summary>
    private const int MaxIdleMs = 250;

    private (ulong Term, ulong Last, ulong Commit) _seen;
    private TickCause _cause;
    private int _quiet;

    /// <summary>Records the group's state at the end of a turn.</summary>
    /// <param name="ticked">Whether a tick caused this turn.</param>
    /// <param name="cause">Why the group needs ticks.</param>
    /// <param name="last">Its last index.</param>
    /// <param name="commit">What is committed.</param>
    /// <returns>Whether <see cref="NextMs"/> has changed.</returns>
    public bool Observe(bool ticked, TickCause cause, ulong term, ulong last, ulong commit)
    {
        TickCause? before = IdleCause;
        _cause = cause;
        if (_seen != (term, last, commit))
        {
            _seen = (term, last, commit);
            _quiet = 0;
        }
        else if (ticked && _quiet < QuietTicks)
        {
            _quiet++;
        }

        return before != IdleCause;
    }

    /// <summary>When the next tick is due.</summary>
    /// <param name="nowMs">
    /// The clock shared by all groups of the process: those with the same pace tick together, so the machine wakes once for them.
    /// </param>
    /// <param name="untilElectionMs">How long a member that does not lead still waits before it campaigns.</param>
    public long NextMs(long nowMs, long untilElectionMs)
    {
        return IdleCause switch
        {
            null => After(nowMs, BusyMs(heartbeatMs)),
            TickCause.None => After(nowMs, LonePeriodMs),
            TickCause.Heartbeats => After(nowMs, 4 * heartbeatMs),
            TickCause.Leader => Math.Min(After(nowMs, MaxIdleMs), nowMs + Math.Max(1, untilElectionMs)),
            TickCause.Election => nowMs + Math.Clamp(untilElectionMs, 1, heartbeatMs),
            _ => After(nowMs, Math.Max(1, heartbeatMs / 2)),
        };
    }

    /// <summary>The tick period under load.</summary>
    public static int BusyMs(int heartbeatMs) => Math.Max(1, heartbeatMs / 4);

    /// <summary>
    /// The minimum time between two heartbeats of an idle group. It ticks at every fourth heartbeat interval, and must send one then even
    /// if it sent one shortly before, for a command or a read.
    /// </summary>
    public static int IdleHeartbeatMs(int heartbeatMs) => heartbeatMs * 5 / 4;

    /// <summary>
    /// How long after a heartbeat followers promise not to vote. The lease based on it lasts until the next heartbeat is acknowledged, even
    /// if that is late.
    /// </summary>
    public static int PromiseMs(int heartbeatMs) => (2 * heartbeatMs) + (heartbeatMs * 4 / 5);

    /// <summary>The same in an idle group, where heartbeats are further apart.</summary>
    public static int IdlePromiseMs(int heartbeatMs) => (5 * heartbeatMs) + (heartbeatMs * 3 / 5);

    /// <summary>Why an idle group needs ticks; null under load.</summary>
    private TickCause? IdleCause => _cause == TickCause.None || _quiet >= QuietTicks ? _cause : null;

    private static long After(long nowMs, int periodMs) => nowMs - (nowMs % periodMs) + periodMs;
}
