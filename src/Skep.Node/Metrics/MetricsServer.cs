using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Skep.Node.Addresses;

namespace Skep.Node.Metrics;

/// <summary>Serves metrics to Prometheus at <c>/metrics</c>. It has no TLS and no login, so it listens on the loopback only.</summary>
internal sealed partial class MetricsServer : IAsyncDisposable
{
    private const string MetricsPath = "/metrics";

    public static readonly TimeSpan CollectionInterval = TimeSpan.FromMinutes(1);

    private readonly WebApplication _app;
    private readonly ILogger _logger;
    private readonly PeriodicTimer _collections;
    private readonly Task _collecting;

    private MetricsServer(WebApplication app, ILogger logger, TimeProvider time)
    {
        _app = app;
        _logger = logger;
        _collections = new PeriodicTimer(CollectionInterval, time);
        _collecting = CollectPeriodicallyAsync();
    }

    /// <exception cref="NodeStartException">The address is in use or not on the loopback.</exception>
    public static async Task<MetricsServer> StartAsync(string address, ILoggerFactory logs, TimeProvider time)
    {
        IPEndPoint endpoint = ListenAddress.Parse(address, "--listen-metrics");
        if (!IPAddress.IsLoopback(endpoint.Address))
        {
            throw new NodeStartException(
                $"--listen-metrics {address}: metrics have no TLS and require a loopback address; use 127.0.0.1:{endpoint.Port} "
                + "behind a proxy");
        }
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddRoutingCore();
        builder.Services.AddOpenTelemetry()
            .ConfigureResource(static r => r.AddService("swarmd", autoGenerateServiceInstanceId: false)).WithMetrics(metrics => metrics
            .AddSkep()

            // A cached response could contradict the status and the log.
            .AddPrometheusExporter(static exporter => exporter.ScrapeResponseCacheDurationMilliseconds = 0));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = 100;
            kestrel.Listen(endpoint);
        });
        WebApplication app = builder.Build();
        app.MapPrometheusScrapingEndpoint(MetricsPath);
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
        {
            await app.DisposeAsync();
            throw new NodeStartException($"--listen-metrics {address}: {e.Message}", e);
        }
        return new MetricsServer(app, logs.CreateLogger<MetricsServer>(), time);
    }

    public async ValueTask DisposeAsync()
    {
        _collections.Dispose();
        await _collecting;
        await _app.DisposeAsync();
    }

    // OpenTelemetry frees the metrics of a disposed meter only in a collection, and a manager disposes several meters whenever it stops
    // leading. Prometheus may never scrape this node, and the exporter collects only for a request, so this makes one in memory.
    private async Task CollectPeriodicallyAsync()
    {
        RequestDelegate scrape = new ApplicationBuilder(_app.Services).UseOpenTelemetryPrometheusScrapingEndpoint(MetricsPath).Build();
        while (await _collections.WaitForNextTickAsync())
        {
            var exchange = new DefaultHttpContext { Request = { Method = HttpMethods.Get, Path = MetricsPath } };
            await scrape(exchange);

            // The exporter catches its own exceptions, and reports them only in the status.
            if (exchange.Response.StatusCode != StatusCodes.Status200OK)
            {
                LogCollectionFailed(_logger, exchange.Response.StatusCode);
            }
        }
    }

    [LoggerMessage(EventId = 2731, Level = LogLevel.Warning, Message = "Collecting metrics failed with HTTP status {Status}")]
    private static partial void LogCollectionFailed(ILogger logger, int status);
}
