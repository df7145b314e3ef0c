using System.Text.Json;

namespace Skep.Acceptance.Streams;

/// <summary>A manager without a broker, and a worker with one.</summary>
public sealed class Metrics_of_streams
{
    [Fact]
    public async Task Show_traffic_latency_lag_and_disk_space_and_then_the_outage_of_the_only_broker()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(0, flags: ["--listen-metrics", $"127.0.0.1:{Ports.Free()}"]);
        Assert.DoesNotContain("Streams", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        Daemon worker = c.Join("node-2", await c.WorkerTokenAsync(), Brokers.Flags());
        async Task<string> StreamsAsync(string? input, params string[] arguments) =>
            (await c.CtlWithInputAsync(input, ["streams", .. arguments, "--server", Brokers.AddressOf(worker)])).Ok;
        var report = new FaultReport(c, "orders");
        Task IsAsync(Daemon daemon, string series, double? value) =>
            report.MeasuresAsync(daemon, "skep_streams_" + series, v => v == value);
        Task IsPositiveAsync(string series) => report.MeasuresAsync(worker, "skep_streams_" + series, static v => v > 0);

        await IsAsync(worker, "brokers", 1);
        await Wait.Until("the topic is created", async () => await StreamsAsync(null, "create", "orders") is not null, c.LogsAsync);
        await StreamsAsync(null, "create", "kept");
        await StreamsAsync("a\nb\nc", "produce", "orders");
        await StreamsAsync(null, "consume", "orders");
        await StreamsAsync(null, "reset", "billing", "--topic", "orders", "--to", "1");

        await IsAsync(worker, "managers_connected", 1);
        await IsAsync(worker, "offline_partitions", 0);
        await IsAsync(worker, "active_faults{kind=\"disk_full\"}", 0);
        await IsAsync(worker, "faults_total{kind=\"lost_records\"}", 0);
        await IsAsync(worker, "topic_in_records_total{topic=\"orders\"}", 3);
        await IsAsync(worker, "topic_out_records_total{topic=\"orders\"}", 3);
        await IsPositiveAsync("topic_in_bytes_total{topic=\"orders\"}");
        await IsPositiveAsync("topic_out_bytes_total{topic=\"orders\"}");
        await IsPositiveAsync("request_duration_seconds_count{api=\"Produce\"}");
        await IsPositiveAsync("disk_free_bytes");
        await IsAsync(c.Manager, "group_lag_records{group=\"billing\",topic=\"orders\"}", 2);
        Assert.Contains("Streams: 1 broker, 2 topics, 2 partitions; healthy", await report.StatusAsync(), StringComparison.Ordinal);

        await StreamsAsync(null, "delete", "orders");
        await IsAsync(worker, "topic_in_records_total{topic=\"orders\"}", null);
        await IsAsync(c.Manager, "group_lag_records{topic=\"orders\"}", null);

        await worker.KillAsync();
        await IsAsync(c.Manager, "unreachable_brokers", 1);
        await IsAsync(c.Manager, "offline_partitions", 1);
        using var status = JsonDocument.Parse(await c.OkAsync("cluster", "status", "--format", "json"));
        Assert.Equal(
            ["unreachable_broker", "offline"],
            status.RootElement.GetProperty("streams").GetProperty("findings").EnumerateArray().Select(
                static f => f.GetProperty("kind").GetString()));
    }
}
