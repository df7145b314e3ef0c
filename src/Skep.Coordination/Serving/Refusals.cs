using Microsoft.Extensions.Logging;

namespace Skep.Coordination.Serving;

/// <summary>
/// Logs why clients are rejected. Most clients retry immediately, so there is at most one line per minute for each address and problem, and
/// <see cref="MaxReported"/> in total.
/// </summary>
/// <param name="nowMs">A monotonic clock, in ms.</param>
internal sealed partial class Refusals(ILogger log, Func<long> nowMs)
{
    private const int PeriodMs = 60_000;

    /// <summary>The most lines per minute for all addresses: with IPv6, one client can have millions.</summary>
    private const int MaxReported = 100;
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Address, string Remedy), (long ToldMs, long Untold)> _told = [];

    /// <summary>Logs one rejection.</summary>
    /// <param name="address">Its IP address.</param>
    /// <param name="endpoint">Its address and port.</param>
    /// <param name="wrong">What was wrong, and what was expected.</param>
    /// <param name="remedy">How to fix it; the same text for the same fault.</param>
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
