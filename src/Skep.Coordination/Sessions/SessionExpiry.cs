namespace Skep.Coordination.Sessions;

/// <summary>
/// Decides at the leader when sessions expire: when no member has heard from the client for the session's time-out. A new leader does not
/// know who was heard from, so it gives every session its whole time-out again. Pure; one thread at a time.
/// </summary>
internal sealed class SessionExpiry
{
    /// <summary>Ticks further apart than this say that this process stood still, not that clients were silent.</summary>
    private const long MaxTickMs = 1_000;

    private readonly Dictionary<long, (long DeadlineMs, int TimeoutMs)> _deadlines = [];
    private long _lastTickMs;

    // No session expires before this time. Ticks before it look at none, since looking at all costs as much as their clients' pings.
    private long _noneBeforeMs;

    /// <summary>Begins anew with these sessions.</summary>
    public void Lead(IEnumerable<(long Id, int TimeoutMs)> sessions, long nowMs)
    {
        _lastTickMs = _noneBeforeMs = nowMs;
        _deadlines.Clear();
        foreach ((long id, int timeoutMs) in sessions)
        {
            _deadlines[id] = (nowMs + timeoutMs, timeoutMs);
        }
    }

    /// <summary>A session was begun or taken up.</summary>
    public void Set(long sessionId, int timeoutMs, long nowMs)
    {
        _deadlines[sessionId] = (nowMs + timeoutMs, timeoutMs);
        _noneBeforeMs = Math.Min(_noneBeforeMs, nowMs + timeoutMs);
    }

    /// <summary>A session's client was heard.</summary>
    public void Touch(long sessionId, long nowMs)
    {
        if (_deadlines.TryGetValue(sessionId, out (long DeadlineMs, int TimeoutMs) known))
        {
            Set(sessionId, known.TimeoutMs, nowMs);
        }
    }

    public void Remove(long sessionId) => _deadlines.Remove(sessionId);

    /// <summary>The sessions whose time is over.</summary>
    public List<long> Expired(long nowMs)
    {
        long stoodStillMs = nowMs - _lastTickMs - MaxTickMs;
        _lastTickMs = nowMs;
        var expired = new List<long>();
        if (stoodStillMs <= 0 && nowMs < _noneBeforeMs)
        {
            return expired;
        }
        _noneBeforeMs = long.MaxValue;
        foreach ((long id, (long deadlineMs, int timeoutMs)) in _deadlines)
        {
            long untilMs = deadlineMs;
            if (stoodStillMs > 0)
            {
                // The clients' messages of that time are still to be read.
                untilMs += stoodStillMs;
                _deadlines[id] = (untilMs, timeoutMs);
            }
            else if (deadlineMs <= nowMs)
            {
                expired.Add(id);
            }
            _noneBeforeMs = Math.Min(_noneBeforeMs, untilMs);
        }
        return expired;
    }
}
