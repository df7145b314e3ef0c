using System.Diagnostics.Metrics;
using Skep.Manager.Routing.Certificates;
using Skep.V1;

namespace Skep.Node.Metrics;

/// <summary>The certificates of routes and of the console, and the ACME orders for them.</summary>
internal static class SiteCertificateMetrics
{
    public const string Prefix = "skep.site_certificate.";

    public static RenewedMeter Start(Func<IReadOnlyList<SiteCertificateStatus>> certificates, TimeProvider time) => new(
        (places, meter) =>
        {
            Func<List<SiteCertificateStatus>> rows = places.Limit(certificates, static row => row.Host);
            meter.CreateObservableGauge(
                Prefix + "expiry_timestamp_seconds",
                () => rows().Where(static r => r.NotAfter is not null).Select(static r => Of(r, r.NotAfter.Seconds)),
                description: "When the host's certificate expires, in Unix time");
            meter.CreateObservableGauge(
                Prefix + "problem",
                () => rows().Select(static r => Of(r, r.Problem.Length > 0 ? 1 : 0)),
                description: "1 if the host's certificate or its order has a problem");
        },
        time);

    public static void AddTo(Meter meter, OrderCounts counts)
    {
        meter.CreateObservableCounter("skep.acme.issued_certificates", () => counts.Issued, description: "Certificates from ACME");
        meter.CreateObservableCounter(
            "skep.acme.failed_orders",
            () => counts.Failed.Select(static f => new Measurement<long>(f.Value, new KeyValuePair<string, object?>("reason", f.Key))),
            description: "Failed attempts to get a certificate from ACME");
    }

    private static Measurement<long> Of(SiteCertificateStatus row, long value) =>
        new(value, new KeyValuePair<string, object?>("host", row.Host));
}
