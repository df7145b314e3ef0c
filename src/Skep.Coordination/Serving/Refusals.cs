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
    private readonly Dictionary<(string Address, string Remedy), (long ReportedMs, long Suppressed)> _reported = [];

    /// <summary>Logs one rejection.</summary>
    /// <param name="address">Its IP address.</param>
    /// <param name="endpoint">Its address and port.</param>
    /// <param name="wrong">What was wrong, and what was expected.</param>
    /// <param name="remedy">How to fix it; the same text for the same fault.</param>
    public void Report(string address, string endpoint, string wrong, string remedy)
    {
        (long ReportedMs, long Suppressed) last;
        lock (_gate)
        {
            long now = nowMs();
            bool isKnown = _reported.TryGetValue((address, remedy), out last);
            if (isKnown && now - last.ReportedMs < PeriodMs)
            {
                _reported[(address, remedy)] = (last.ReportedMs, last.Suppressed + 1);
                return;
            }
            if (!isKnown && !HasCapacity(now))
            {
                return;
            }
            _reported[(address, remedy)] = (now, 0);
        }
        LogRejected(log, endpoint, wrong, remedy, last.Suppressed == 0 ? "" : $" ({last.Suppressed} more since the last message)");
    }

    private bool HasCapacity(long now)
    {
        if (_reported.Count >= MaxReported)
        {
            foreach (((string, string) key, (long reportedMs, _)) in _reported)
            {
                if (now - reportedMs >= PeriodMs)
                {
                    _reported.Remove(key);
                }
            }
        }
        return _reported.Count < MaxReported;
    }

    [LoggerMessage(
        EventId = 2404,
        Level = LogLevel.Warning,
        Message = "The coordination client at {Endpoint} was rejected: {Wrong}; {Remedy}{Suppressed}")]
    private static partial void LogRejected(ILogger logger, string endpoint, string wrong, string remedy, string suppressed);
}
