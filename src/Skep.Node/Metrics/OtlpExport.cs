using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Skep.Api;

namespace Skep.Node.Metrics;

/// <summary>Sends the node's metrics to an OpenTelemetry collector, by OTLP over HTTP.</summary>
public static partial class OtlpExport
{
    private const string MetricsPath = "/v1/metrics";
    private const int PeriodMs = 30_000;
    private const int TimeoutMs = 5_000;

    /// <summary>Reads the value of <c>--otlp-endpoint</c>, and returns the URL for metrics.</summary>
    /// <exception cref="NodeStartException">It is not an HTTP URL, or contains credentials.</exception>
    public static Uri ParseEndpoint(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
        {
            throw new NodeStartException($"invalid argument \"{text}\" for --otlp-endpoint: expected a URL such as http://127.0.0.1:4318");
        }
        if (url.UserInfo.Length > 0)
        {
            throw new NodeStartException("--otlp-endpoint must not contain credentials; set the header in OTEL_EXPORTER_OTLP_HEADERS");
        }
        string path = url.AbsolutePath.TrimEnd('/');
        return new UriBuilder(url) { Path = path.EndsWith(MetricsPath, StringComparison.Ordinal) ? path : path + MetricsPath }.Uri;
    }

    /// <summary>Sends in every period, and a last time when the result is disposed.</summary>
    internal static MeterProvider Start(Uri endpoint, string nodeId, ILoggerFactory logs) => Sdk.CreateMeterProviderBuilder()
        .ConfigureResource(resource => resource.AddService("swarmd", serviceVersion: SkepMark.Version, serviceInstanceId: nodeId))
        .AddSkep()
        .AddReader(new PeriodicExportingMetricReader(NewExporter(endpoint, logs), PeriodMs))
        .Build();

    private static Exporter NewExporter(Uri endpoint, ILoggerFactory logs)
    {
        try
        {
            return new Exporter(
                new() { Endpoint = endpoint, Protocol = OtlpExportProtocol.HttpProtobuf, TimeoutMilliseconds = TimeoutMs },
                endpoint.GetLeftPart(UriPartial.Path),
                logs.CreateLogger(typeof(OtlpExport)));
        }
        catch (Exception e) when (e is ArgumentException or IOException or InvalidOperationException)
        {
            throw new NodeStartException($"--otlp-endpoint: check the variables OTEL_EXPORTER_OTLP_*: {e.Message}", e);
        }
    }

    [LoggerMessage(2801, LogLevel.Warning, "{Url} is not accepting metrics; check that it serves OTLP over HTTP, usually on port 4318")]
    private static partial void LogFailing(ILogger logger, string url);

    [LoggerMessage(2802, LogLevel.Information, "{Url} is accepting metrics again")]
    private static partial void LogRecovered(ILogger logger, string url);

    // The library's exporter fails silently.
    private sealed class Exporter(OtlpExporterOptions options, string url, ILogger logger) : OtlpMetricExporter(options)
    {
        private ExportResult _last = ExportResult.Success;

        public override ExportResult Export(in Batch<Metric> metrics)
        {
            ExportResult result = base.Export(metrics);
            if (result != _last)
            {
                Action<ILogger, string> log = result == ExportResult.Success ? LogRecovered : LogFailing;
                log(logger, url);
            }
            return _last = result;
        }
    }
}
