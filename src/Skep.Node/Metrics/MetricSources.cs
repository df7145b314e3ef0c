using OpenTelemetry.Metrics;
using Skep.Streams.Monitoring;

namespace Skep.Node.Metrics;

/// <summary>Chooses the metrics that a daemon offers, the same for Prometheus and for OTLP.</summary>
internal static class MetricSources
{
    // The metrics of disposed meters may count too, and a RenewedMeter replaces its meter now and then.
    private const int MaxMetrics = 50_000;

    public static MeterProviderBuilder AddSkep(this MeterProviderBuilder metrics) => metrics
        .AddMeter(NodeMetrics.MeterName, NodeMetrics.CoordinationMeterName, "System.Runtime", "Microsoft.AspNetCore.Server.Kestrel")
        .AddMeter(StreamsMeters.Name)
        .SetMaxMetricStreams(MaxMetrics)
        .AddView(static instrument => instrument.Name.StartsWith(UsageMetrics.Prefix, StringComparison.Ordinal)
            || instrument.Name.StartsWith(ServiceMetrics.Prefix, StringComparison.Ordinal)
            || instrument.Name.StartsWith(SiteCertificateMetrics.Prefix, StringComparison.Ordinal)
            || instrument.Name.StartsWith(StackMetrics.Prefix, StringComparison.Ordinal)
            ? new MetricStreamConfiguration { CardinalityLimit = RenewedMeter.MaxSeries }
            : StreamsMeters.HasManySeries(instrument) ? new MetricStreamConfiguration { CardinalityLimit = StreamsMeters.MaxSeries }
            : null);
}
