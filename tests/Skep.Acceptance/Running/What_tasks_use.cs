using Grpc.Net.Client;
using Skep.TestEngine;
using Skep.V1;

namespace Skep.Acceptance.Running;

public sealed class What_tasks_use
{
    private const int Held = 16 << 20;

    // Holds 16 MiB in a variable, and keeps a little busy.
    private const string Script = "x=0123456789abcdef; while test ${#x} -lt 16777216; do x=$x$x; done; while sleep 1; do :; done";

    [Fact]
    public async Task Shows_in_top_in_the_history_and_in_metrics_for_a_process_and_a_container()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Programs.Need();
        await using DockerEngine engine = await DockerEngine.StartAsync();
        await using var cluster = new SkepCluster();
        string metrics = $"127.0.0.1:{Ports.Free()}";
        string[] noDataPlane = ["--dataplane-socket", Path.Combine(cluster.Directory, "none.sock")];
        await cluster.FoundAsync(["--listen-metrics", metrics, .. noDataPlane]);
        cluster.Join("node-2", await cluster.WorkerTokenAsync(), ["--engine-addr", "unix://" + engine.Socket, .. noDataPlane]);
        await cluster.ReadyAsync(2);
        await cluster.CreateAsync("process", Script);
        await cluster.OkAsync("service", "create", "--name", "container", "--image", "busybox", "--args", $"sh,-c,{Script}");

        using GrpcChannel channel = SkepCluster.ChannelTo(cluster.Socket);
        var usage = new Usage.UsageClient(channel);
        IReadOnlyList<UsageRow> rows = [];
        await Wait.Until(
            "both tasks show their CPU, memory and disk",
            async () => (rows = (await usage.TopAsync(new() { Sort = UsageTopRequest.Types.Sort.Name })).Rows)
                .Count(static r => r.Used is { CpuCores: > 0 and < 1.5, MemoryBytes: >= Held and < 16 * Held, HasDiskReadRate: true }) == 2,
            () => cluster.OkAsync("top"));

        Assert.Equal([("container", true), ("process", false)], rows.Select(static r => (r.Name, r.Used.HasNetworkReceiveRate)));
        Assert.Matches(@"\ncontainer\.1 +node-2 +\d\.\d\d .* MiB", await cluster.OkAsync("top", "--service", "container"));
        var history = new UsageSeriesRequest { Of = UsageSeriesRequest.Types.Of.Service, Id = rows[0].Id };
        await Wait.Until("the history has it", async () => (await usage.SeriesAsync(history)).MemoryBytes.Any(static m => m >= Held));
        using var http = new HttpClient();
        Assert.Matches("skep_usage_service_memory_bytes{.*\"process\"", await http.GetStringAsync(new Uri($"http://{metrics}/metrics")));
    }
}
