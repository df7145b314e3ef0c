using Microsoft.Extensions.Logging;

namespace Skep.Coordination.Serving;

/// <summary>
/// Tells the log why clients are turned away. Most clients try again at once, so there is one line a minute at most for one address and one
/// fault, and <see cref="MaxReported"/> lines in all.
/// </summary>
/// <param name="nowMs">A clock that only goes forward, in ms.</param>
internal sealed partial class Refusals(ILogger log, Func<long> nowMs)
{
    private const int PeriodMs = 60_000;

    /// <summary>Lines a minute at most, whatever the number of addresses: one client can have millions of them by IPv6.</summary>
    private const int MaxReported = 100;
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Address, string Remedy), (long ToldMs, long Untold)> _told = [];

    /// <summary>Tells of one client.</summary>
    /// <param name="address">Its IP address.</param>
    /// <param name="endpoint">Its address and port.</param>
    /// <param name="wrong">What was wrong, and what was expected.</param>
    /// <param name="remedy">How to mend it; the same text for the same fault.</param>
    public void Tell(string address, string endpoint, string wrong, string remedy)
    {
        (long ToldMs, long Untold) last;
        lock (_gate)
        {
            long now = nowMs();
            bool isKnown = _told.TryGetValue((address, remedy), out last);
            if (isKnown && now - last.ToldMs < PeriodMs)
            {
                _told[(address, remedy)] = (last.ToldMs, last.Untold + 1);
                return;
            }
            if (!isKnown && !HasRoom(now))
            {
                return;
            }
            _told[(address, remedy)] = (now, 0);
        }
        LogTurnedAway(log, endpoint, wrong, remedy, last.Untold == 0 ? "" : $" ({last.Untold} more since the last message)");
    }

    private bool HasRoom(long now)
    {
        if (_told.Count >= MaxReported)
        {
            foreach (((string, string) key, (long toldMs, _)) in _told)
            {
                if (now - toldMs >= PeriodMs)
                {
                    _told.Remove(key);
                }
            }
        }
        return _told.Count < MaxReported;
    }

    [LoggerMessage(
        EventId = 2404,
        Level = LogLevel.Warning,
        Message = "The coordination client at {Endpoint} was rejected: {Wrong}; {Remedy}{Untold}")]
    private static partial void LogTurnedAway(ILogger logger, string endpoint, string wrong, string remedy, string untold);
}
