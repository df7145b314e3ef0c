using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Node.Metrics;

namespace Skep.Node.Tests.Metrics;

[Collection(nameof(Metrics_of_usage))]
public sealed class MetricsServerTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";

    [Fact]
    public async Task Frees_the_metrics_of_a_disposed_meter_although_nobody_scrapes()
    {
        await using MetricsServer server = await MetricsServer.StartAsync(_address, NullLoggerFactory.Instance, _clock);
        using var collections = new SemaphoreSlim(0);
        using var live = new Meter(NodeMetrics.MeterName);
        live.CreateObservableGauge("live_gauge", () => collections.Release());
        using (var disposed = new Meter(NodeMetrics.MeterName))
        {
            disposed.CreateCounter<long>("disposed_counter").Add(1);
        }

        // A metric that has not been freed is exported once more. The second collection shows that the first one has ended.
        for (int collection = 0; collection < 2; collection++)
        {
            _clock.Advance(MetricsServer.CollectionInterval);
            Assert.True(await collections.WaitAsync(TimeSpan.FromSeconds(30)), "the server did not collect");
        }

        string metrics = await ScrapeAsync();
        Assert.Contains("live_gauge", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("disposed_counter", metrics, StringComparison.Ordinal);
    }

    private async Task<string> ScrapeAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return await http.GetStringAsync(new Uri($"http://{_address}/metrics"));
    }
}
