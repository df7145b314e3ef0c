using System.Diagnostics.Metrics;
using Skep.Coordination.Serving;

namespace Skep.Coordination;

/// <summary>A member's metrics: ZooKeeper's, under its Prometheus names, and Skep's own.</summary>
internal sealed class CoordinationMeter : IDisposable
{
    private readonly Meter _meter = new("Skep.Coordination");

    public CoordinationMeter(Member member)
    {
        foreach ((string name, string description, Func<MemberView, double?> read) in NamedStats.All)
        {
            // All are gauges, as most are in ZooKeeper: the exporter would add _total to a counter's name.
            _meter.CreateObservableGauge(
                name, () => member.Look(read) is { } value ? [new(value)] : Array.Empty<Measurement<double>>(), null, description);
        }
        Counter("watches_fired", "Watch events sent by this member.", static v => v.Stats.WatchesFired);
        Counter(
            "bad_frames",
            "Connections closed because of an oversized or malformed frame.",
            static v => v.Stats.BadFrames);
        Counter("quota_exceeded", "Writes over a quota, applied or rejected, on this leader.", static v => v.Stats.OverQuotas);

        void Counter(string name, string description, Func<MemberView, long> read) =>
            _meter.CreateObservableCounter(name, () => member.Look(read), null, description);
    }

    public void Dispose() => _meter.Dispose();
}
