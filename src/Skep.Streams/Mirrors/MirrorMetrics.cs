using System.Diagnostics.Metrics;
using Skep.Streams.Monitoring;

namespace Skep.Streams.Mirrors;

/// <summary>The metrics of mirrors, from the leading manager. They are computed only when collected.</summary>
internal sealed class MirrorMetrics : IDisposable
{
    private readonly Meter _meter = new(StreamsMeters.Name);
    private readonly SeriesMeter _lag;

    public MirrorMetrics(MirrorSync sync, TimeProvider time)
    {
        _meter.CreateObservableGauge("skep.streams.mirror.problems", () => Problems(sync), description: "Unresolved problems of a mirror");
        _lag = new SeriesMeter(
            (meter, series) => meter.CreateObservableGauge<long>(
                "skep.streams.mirror.lag_records",
                () => series.Measure(Lags(sync)),
                description: "Offsets that a mirror's source had when it was last read, and the copy lacks"),
            time);
    }

    public static IEnumerable<Measurement<int>> Problems(MirrorSync sync) =>
        from mirror in sync.Mirrors
        from kind in MirrorProblem.Kinds
        select new Measurement<int>(
            sync.ViewOf(mirror).Problems.Count(p => p.Kind == kind),
            new KeyValuePair<string, object?>("mirror", mirror.Spec.Name),
            new KeyValuePair<string, object?>("kind", kind));

    public void Dispose()
    {
        _lag.Dispose();
        _meter.Dispose();
    }

    private static IEnumerable<(string? Group, string Topic, long Lag)> Lags(MirrorSync sync) =>
        from mirror in sync.Mirrors
        from topic in sync.ViewOf(mirror).Status(mirror, sync.Copies()).Topics
        where topic.HasLag
        select ((string?)null, topic.Name, topic.Lag);
}
