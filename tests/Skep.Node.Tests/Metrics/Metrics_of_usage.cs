using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using OpenTelemetry.Metrics;
using Skep.Api;
using Skep.Node.Metrics;
using Skep.V1;

namespace Skep.Node.Tests.Metrics;

// Exporters see all meters of the process, including those of the managers that other tests start.
[CollectionDefinition(nameof(Metrics_of_usage), DisableParallelization = true)]
[Collection(nameof(Metrics_of_usage))]
public sealed class Metrics_of_usage : IAsyncLifetime
{
    private readonly FakeTimeProvider _clock = new();
    private readonly RenewedMeter _metrics;
    private readonly RenewedMeter _serviceMetrics;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly TaskCompletionSource<(string? Path, string? Type, string Body)> _collected = new();
    private readonly WebApplication _server;
    private UsageRow[] _rows = [Row("web")];
    private ServiceRow[] _services =
        [new() { Name = "web", State = ServiceRow.Types.State.Unstable, WantedTasks = 3, RunningTasks = 2, LostTasks = 1, Failures = 38 }];

    public Metrics_of_usage()
    {
        _metrics = UsageMetrics.Start(_ => _rows, _clock);
        _serviceMetrics = ServiceMetrics.Start(() => _services, _clock);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddOpenTelemetry()
            .WithMetrics(static m => m.AddSkep().AddPrometheusExporter(static o => o.ScrapeResponseCacheDurationMilliseconds = 0));
        _server = builder.Build();
        _server.UseOpenTelemetryPrometheusScrapingEndpoint();
        _server.Run(async call =>
        {
            using var body = new StreamReader(call.Request.Body);
            _collected.TrySetResult((call.Request.Path.Value, call.Request.ContentType, await body.ReadToEndAsync()));
        });
    }

    public ValueTask InitializeAsync() => new(_server.StartAsync());

    public ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        _serviceMetrics.Dispose();
        _http.Dispose();
        return _server.DisposeAsync();
    }

    [Fact]
    public async Task Have_every_name_and_label_that_the_Grafana_board_asks_for()
    {
        string board = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "grafana.json")))!.ToJsonString();
        string scraped = await ScrapeAsync();

        MatchCollection queries = Regex.Matches(board, @"(skep_\w+)\W+(\w+)");
        Assert.NotEmpty(queries);
        Assert.All(queries, query => Assert.Matches($"\n{query.Groups[1]}{{.*\\b{query.Groups[2]}=\"web\"", scraped));
    }

    [Fact]
    public async Task End_when_a_figure_is_not_measured_or_the_manager_does_not_lead()
    {
        Assert.Matches(@"skep_usage_service_memory_bytes\{.*\} 2\s", await ScrapeAsync());

        _rows[0].Used.ClearMemoryBytes();
        Assert.DoesNotContain("skep_usage_service_memory_bytes{", await ScrapeAsync(), StringComparison.Ordinal);

        (_rows, _services) = ([], []);
        Assert.DoesNotContain("\"web\"", await ScrapeAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Include_the_counts_and_only_the_current_state_of_each_service()
    {
        string scraped = await ScrapeAsync();
        Assert.All(
            [("desired_tasks", 3), ("running_tasks", 2), ("lost_tasks", 1), ("failures_total", 38)],
            metric => Assert.Matches($@"\nskep_service_{metric.Item1}{{.*service=""web"".*}} {metric.Item2}\s", scraped));
        Assert.Matches(@"\nskep_service_state{.*state=""unstable"".*} 1\s", scraped);

        _services[0].State = ServiceRow.Types.State.Running;

        Match state = Assert.Single(Regex.Matches(await ScrapeAsync(), @"\nskep_service_state{.*state=""(\w+)"""));
        Assert.Equal("running", state.Groups[1].Value);
    }

    [Fact]
    public async Task Include_the_expiry_and_the_problems_of_site_certificates()
    {
        using RenewedMeter sites = SiteCertificateMetrics.Start(
            static () =>
                [new() { Host = "a.test", NotAfter = new() { Seconds = 1_900_000_000 } }, new() { Host = "b.test", Problem = "x" }],
            _clock);

        string metrics = await ScrapeAsync();

        Assert.Matches(@"\nskep_site_certificate_expiry_timestamp_seconds{.*host=""a.test"".*} 1900000000\s", metrics);
        Assert.Matches(@"\nskep_site_certificate_problem{.*host=""b.test"".*} 1\s", metrics);
    }

    [Fact]
    public async Task Include_the_state_of_each_stacks_deployment()
    {
        using RenewedMeter stacks = StackMetrics.Start(static () => [new() { Name = "shop", State = "stuck" }], _clock);

        Assert.Matches(@"\nskep_stack_deployment_state{.*stack=""shop"",state=""stuck"".*} 1\s", await ScrapeAsync());
    }

    [Fact]
    [Slow]
    public async Task Have_room_for_5000_nodes_however_many_came_and_went()
    {
        for (int round = 0; round < 3; round++)
        {
            _rows = [.. Enumerable.Range(0, 5_000).Select(i => Row($"{round}-{i}"))];
            await ScrapeAsync();
            _clock.Advance(TimeSpan.FromSeconds(15));
        }

        Assert.Equal(5_000, Regex.Count(await ScrapeAsync(), "\nskep_usage_node_tasks{.*node=\"2-"));
    }

    [Fact]
    public async Task Reach_a_collector_by_OTLP()
    {
        using MeterProvider export = OtlpExport.Start(OtlpExport.ParseEndpoint(_server.Urls.Single()), "id-1", NullLoggerFactory.Instance);
        export.ForceFlush();

        (string? path, string? type, string body) = await _collected.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(("/v1/metrics", "application/x-protobuf"), (path, type));
        Assert.Matches("(?s)id-1.*skep.usage.service.cpu_cores.*web", body);
    }

    [Theory]
    [InlineData("https://127.0.0.1/otlp/")]
    [InlineData("https://127.0.0.1/otlp/v1/metrics")]
    public void Go_to_the_path_for_metrics_below_the_endpoint(string endpoint) =>
        Assert.Equal("https://127.0.0.1/otlp/v1/metrics", OtlpExport.ParseEndpoint(endpoint).AbsoluteUri);

    [Theory]
    [InlineData("localhost:4318", "expected a URL")]
    [InlineData("http://ann:secret@localhost", "OTEL_EXPORTER_OTLP_HEADERS")]
    public void Need_a_URL_without_a_password(string endpoint, string error) =>
        Assert.Matches(error, Assert.Throws<NodeStartException>(() => OtlpExport.ParseEndpoint(endpoint)).Message);

    private static UsageRow Row(string name) => new()
    {
        Id = name,
        Name = name,
        Used = new UsageSample(1, 2, 3, 4, 5, 6).ToMessage(),
        Reserved = new(),
        Limit = new() { CpuCores = 7, MemoryBytes = 8 },
        DiskSpace = new(),
    };

    private Task<string> ScrapeAsync() => _http.GetStringAsync(new Uri(_server.Urls.Single() + "/metrics"));
}
