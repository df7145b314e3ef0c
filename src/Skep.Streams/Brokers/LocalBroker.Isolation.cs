using Microsoft.Extensions.Logging;

namespace Skep.Streams.Brokers;

/// <summary>What the broker does while the managers are silent, because it is cut off or they have no quorum.</summary>
internal sealed partial class LocalBroker
{
    private static readonly TimeSpan IsolationPeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(1.5);

    private bool _isProbing;
    private bool _hadIsolatedReplica;
    private volatile bool _isCutOff;

    /// <summary>Whether it has given up partitions, and hears from no follower at all. Other brokers then know more.</summary>
    public bool IsCutOff => _isCutOff;

    private void CheckIsolation()
    {
        if (Managers.Silence < ProbeAfter)
        {
            EndIsolation();
            return;
        }

        _isProbing = true;
        (bool mayBeFenced, bool hearsFollower, int isolated) = (Managers.IsUnreachable, false, 0);
        if (mayBeFenced && !Managers.IsConnected)
        {
            Managers.FailCalls();
        }

        foreach ((_, Replica replica) in _replicas)
        {
            hearsFollower |= replica.CheckIsolation(Now, mayBeFenced);
            isolated += replica.IsIsolated ? 1 : 0;
        }

        if (isolated > 0 && !_hadIsolatedReplica)
        {
            LogIsolated(_logger, isolated);
        }

        (_hadIsolatedReplica, _isCutOff) = (isolated > 0, isolated > 0 && !hearsFollower);
    }

    private void EndIsolation()
    {
        if (!_isProbing)
        {
            return;
        }

        foreach ((_, Replica replica) in _replicas)
        {
            replica.EndIsolation();
        }

        (_isProbing, _hadIsolatedReplica, _isCutOff) = (false, false, false);
    }

    [LoggerMessage(
        EventId = 9610,
        Level = LogLevel.Warning,
        Message = "This broker hears neither from the managers nor from in-sync replicas of {Count} partitions that it led. They may have "
            + "a new leader, so their clients are sent elsewhere")]
    private static partial void LogIsolated(ILogger logger, int count);
}
