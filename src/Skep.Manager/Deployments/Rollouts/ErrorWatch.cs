using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Routing.Routers;

namespace Skep.Manager.Rollouts;

/// <summary>
/// Decides whether the 5xx responses of one service are a fault: they last, and either most requests fail, or a new revision has
/// more errors than the one before it. Pure.
/// </summary>
internal sealed class ErrorWatch
{
    /// <summary>Fewer requests in a minute say too little.</summary>
    public const int MinRequests = 20;

    // Traffic is summed over a minute. A short burst stays above a low limit for all of it, and reaches a high one only if it lasts.
    private static readonly TimeSpan SevereDuration = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RiseDuration = CanaryVerdict.TrafficMemory;

    private ulong _revision;
    private DateTimeOffset _revisionSince;
    private double? _lastSoundRatio, _baseline;
    private DateTimeOffset? _since, _severeSince;

    /// <param name="isRecorded">Whether the fault is in the store, perhaps from an earlier leader.</param>
    /// <returns>The percentage of failed requests; null if there is no fault.</returns>
    public uint? Observe(ServiceTraffic traffic, ulong revision, bool isRecorded, DateTimeOffset now)
    {
        if (revision != _revision)
        {
            (_revision, _revisionSince, _baseline) = (revision, now, _lastSoundRatio);
        }
        bool isNewRevision = isRecorded || now - _revisionSince < RevisionHealth.Probation;
        bool hasRisen = isNewRevision && _baseline is { } baseline && traffic.HasErrorsAbove(baseline);

        // A fault ends at a lower limit than it begins, so that it does not flap.
        double scale = isRecorded ? 0.5 : 1;
        bool isSevere = traffic.ErrorRatio * 100 >= RouteOutages.SeverePercent * scale;
        bool isKnown = isRecorded || traffic.Requests >= MinRequests;
        if (!isKnown || !(isSevere || hasRisen))
        {
            (_since, _severeSince) = (null, null);
            _lastSoundRatio = traffic.Requests >= MinRequests ? traffic.ErrorRatio : _lastSoundRatio;
            return null;
        }
        _since ??= now;
        _severeSince = isSevere ? _severeSince ?? now : null;
        bool lasts = now - _since >= RiseDuration || now - _severeSince >= SevereDuration;
        return isRecorded || lasts ? (uint)Math.Round(traffic.ErrorRatio * 100) : null;
    }
}
