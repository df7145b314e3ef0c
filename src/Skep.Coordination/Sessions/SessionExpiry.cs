namespace Skep.Coordination.Sessions;

/// <summary>
/// Expires sessions on the leader when no member has heard from their client for the session timeout. A new leader has no such history, so
/// it gives every session its full timeout again. Pure; not thread-safe.
/// </summary>
internal sealed class SessionExpiry
{
    /// <summary>A longer gap between ticks means that this process was paused, not that clients were silent.</summary>
    private const long MaxTickMs = 1_000;

    private readonly Dictionary<long, (long DeadlineMs, int TimeoutMs)> _deadlines = [];
    private long _lastTickMs;

    // No session expires before this time. Earlier ticks skip the scan, which costs as much as all clients' pings.
    private long _noneBeforeMs;

    /// <summary>Starts over with these sessions.</summary>
    public void Lead(IEnumerable<(long Id, int TimeoutMs)> sessions, long nowMs)
    {
        _lastTickMs = _noneBeforeMs = nowMs;
        _deadlines.Clear();
        foreach ((long id, int timeoutMs) in sessions)
        {
            _deadlines[id] = (nowMs + timeoutMs, timeoutMs);
        }
    }

    /// <summary>A session was opened or resumed.</summary>
    public void Set(long sessionId, int timeoutMs, long nowMs)
    {
        _deadlines[sessionId] = (nowMs + timeoutMs, timeoutMs);
        _noneBeforeMs = Math.Min(_noneBeforeMs, nowMs + timeoutMs);
    }

    /// <summary>Records activity of a session's client.</summary>
    public void Touch(long sessionId, long nowMs)
    {
        if (_deadlines.TryGetValue(sessionId, out (long DeadlineMs, int TimeoutMs) known))
        {
            Set(sessionId, known.TimeoutMs, nowMs);
        }
    }

    public void Remove(long sessionId) => _deadlines.Remove(sessionId);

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
