using Microsoft.Extensions.Logging;

namespace Skep.Networking.Relay;

/// <summary>Logs that a port is at its limit, at most once a minute: it reaches the limit again after each client that leaves.</summary>
internal sealed class FullWarning(int port, string protocol, int limit, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private long? _loggedAt;

    public void Log()
    {
        if (_loggedAt is not { } last || time.GetElapsedTime(last) >= Interval)
        {
            _loggedAt = time.GetTimestamp();
            RelayLog.Full(logger, port, protocol, limit);
        }
    }
}
