using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Node.DataPlane;
using Skep.Node.Metrics;
using Skep.Node.Relay;
using Skep.Node.Services;
using Skep.Router;
using Skep.Streams.Monitoring;

namespace Skep.Node.Tests.Metrics;

/// <summary>The page is made from the instruments of a node that runs everything. SKEP_ACCEPT=1 rewrites it.</summary>
[CollectionDefinition(nameof(The_reference_of_metrics), DisableParallelization = true)]
[Collection(nameof(The_reference_of_metrics))]
public sealed partial class The_reference_of_metrics
{
    private const string Page = "docs/reference/metrics.md";

    private const string Introduction = """
        # Metrics

        `swarmd --listen-metrics` and `--otlp-endpoint` [export](../operating/usage.md#exporting-metrics) these, and .NET's own.
        A node has the metrics of the parts that it runs. Those of the whole cluster come from the leader.
        To alert on all that `cluster status` shows, use `skep_problems`.

        This page is generated from the code: `SKEP_ACCEPT=1 ./test Node The_reference_of_metrics`.

        """;

    private static readonly string[] LastToStart = ["skep.agent.disk", "skep.router.connected", "skep.streams.disk", "skep.offers."];

    [Fact(Timeout = 120_000)]
    public async Task Lists_every_metric()
    {
        string path = Path.Combine(Repository.Root, Page);
        CancellationToken ct = TestContext.Current.CancellationToken;
        bool accepts = Environment.GetEnvironmentVariable("SKEP_ACCEPT") == "1";
        string stored = await File.ReadAllTextAsync(path, ct);

        string page = Format(await CollectAsync(expected: accepts ? "" : stored, ct));

        if (accepts)
        {
            await File.WriteAllTextAsync(path, page, ct);
        }
        Assert.Equal(await File.ReadAllTextAsync(path, ct), page);
    }

    [Fact]
    public void Has_every_metric_that_a_guide_a_dashboard_or_a_rule_names()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, Page));
        string[] folders = ["docs/concepts", "docs/operating", "packaging/grafana", "packaging/prometheus"];

        IEnumerable<string> unknown =
            from folder in folders
            from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, folder))
            where Path.GetExtension(file) is ".md" or ".json" or ".yml"
            from match in MetricName().Matches(File.ReadAllText(file))
            where !page.Contains($"`{match.Groups[1].Value}`", StringComparison.Ordinal)
            select $"{Path.GetFileName(file)}: {match.Value}";

        Assert.Empty(unknown);
    }

    private static async Task<List<Instrument>> CollectAsync(string expected, CancellationToken ct)
    {
        ConcurrentDictionary<string, Instrument> found = [];
        string[] meters = [NodeMetrics.MeterName, NodeMetrics.CoordinationMeterName, StreamsMeters.Name];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (meters.Contains(instrument.Meter.Name))
            {
                found[instrument.Name] = instrument;
            }
        };
        listener.Start();

        // These need root, or a process of their own.
        using Meter dataPlane = DataPlaneMetrics.Of(null!, TimeProvider.System);
        new RelayReports(TimeProvider.System, NullLogger.Instance).AddMetrics(dataPlane);
        await using var router =
            new HttpRouter(new() { Connect = null!, Time = TimeProvider.System, Meter = dataPlane }, NullLoggerFactory.Instance);

        await RunNodeAsync(IsComplete, ct);
        return [.. found.Values];

        // Each part creates its instruments as it starts.
        bool IsComplete() => LastToStart.All(prefix => found.Keys.Any(name => name.StartsWith(prefix, StringComparison.Ordinal)))
            && !RowName().Matches(expected).Select(static row => row.Groups[1].Value).Except(found.Values.Select(PrometheusName)).Any();
    }

    private static async Task RunNodeAsync(Func<bool> isDone, CancellationToken ct)
    {
        string directory = Directory.CreateTempSubdirectory("skep-metrics-").FullName;
        string[] listeners = ["--streams", "--streams-replication-addr", "--coordination", "--offers", "--router-http"];
        var options = new NodeOptions
        {
            StateDirectory = directory,
            ControlSocket = Path.Combine(directory, "swarm.sock"),
            EngineAddress = $"unix://{directory}/engine.sock",
            RemoteApi = FreeAddress(),
            DataPathAddress = "none",
            ServiceFlags = NodeServices.Parse([.. listeners.SelectMany(static flag => new[] { flag, FreeAddress() })]),
        };

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task running = new NodeHost(options, NullLoggerFactory.Instance, TimeProvider.System).RunAsync(stop.Token);
        try
        {
            await Poll.UntilAsync("the node has every metric of the page", () => running.IsCompleted || isDone());
            await stop.CancelAsync();
            await running;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The last part was still starting.
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static string FreeAddress() => $"127.0.0.1:{Ports.Free()}";

    private static string Format(List<Instrument> instruments)
    {
        IEnumerable<string> sections =
            from instrument in instruments
            let name = PrometheusName(instrument)
            orderby name
            group $"| `{name}` | {TypeOf(instrument)} | {instrument.Description?.TrimEnd('.')} |\n" by TitleOf(instrument) into rows
            orderby rows.Key
            select $"\n## {rows.Key}\n\n| Metric | Type | Meaning |\n|---|---|---|\n{string.Concat(rows)}";
        return Introduction + string.Concat(sections);
    }

    private static string TitleOf(Instrument instrument) => instrument.Name.Split('.') switch
    {
        _ when instrument.Meter.Name == NodeMetrics.CoordinationMeterName => "Coordination, with the names of ZooKeeper's metrics",
        [_, "raft", ..] or [_, _, "raft", ..] or [_, "store", ..] => "Raft and the store",
        [_, "streams", ..] => "Streams",
        [_, "dataplane", ..] => "Data plane",
        [_, "usage", ..] => "Resource usage",
        [_, "problems" or "incidents" or "alerts", ..] => "Alerts",
        [_, "agent" or "node" or "dispatcher", ..] => "Nodes",
        [_, "network" or "networks" or "dns" or "endpoints", ..] => "Networks",
        [_, "router" or "routers" or "routes" or "acme" or "site" or "site_certificate", ..] => "HTTP routing",
        [_, "volumes" or "backup" or "images", ..] => "Volumes and images",
        _ => "Services and scheduling",
    };

    private static string TypeOf(Instrument instrument) => instrument.GetType().Name.Split('`')[0] switch
    {
        "Counter" or "ObservableCounter" => "counter",
        "Histogram" => "histogram",
        _ => "gauge",
    };

    // As OpenTelemetry's exporter converts it.
    private static string PrometheusName(Instrument instrument)
    {
        string name = instrument.Name.Replace('.', '_').Replace('-', '_');
        string unit = instrument.Unit switch
        {
            "s" => "_seconds",
            "ms" => "_milliseconds",
            "By" => "_bytes",
            "By/s" => "_bytes_per_second",
            null or "" or ['{', ..] => "",
            var other => throw new InvalidOperationException($"{instrument.Name} has the unknown unit {other}"),
        };
        name += name.EndsWith(unit, StringComparison.Ordinal) ? "" : unit;
        return TypeOf(instrument) == "counter" ? name + "_total" : name;
    }

    [GeneratedRegex(@"^\| `(\w+)`", RegexOptions.Multiline)]
    private static partial Regex RowName();

    [GeneratedRegex(@"(?<![\w/.])(skep_[a-z_]*?[a-z])(_bucket|_count|_sum)?(?![\w.*])")]
    private static partial Regex MetricName();
}
