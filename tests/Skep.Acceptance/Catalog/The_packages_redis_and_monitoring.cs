using System.Net;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

[Collection(CatalogCluster.Name)]
public sealed class The_packages_redis_and_monitoring(ITestOutputHelper output)
{
    [Fact]
    public Task Are_installed_as_they_ship_and_return_after_the_loss_of_a_machine() => CatalogCluster.RunAsync(output, [], async c =>
    {
        await c.ImportBaseImageAsync("catalog/redis");
        await c.CtlAsync("catalog", "install", "redis", "cache", "--override", await c.PublishAsync(6379));
        await InstallMonitoringAsync(c);

        var writers = new Writers(c.Lan, "redis", await c.PasswordAsync("cache"));
        await using (writers)
        {
            TimeSpan ofUpdate = await writers.LongestPauseAsync(
                () => c.CtlAsync("catalog", "upgrade", "cache", "--set", "MAXMEMORY_MB=100"));
            c.Note($"update: {ofUpdate.TotalSeconds:0.0} s without a write");
            string[] beforeFault = writers.Acknowledged;
            (LanNode primary, string[] numbers) = await NumbersAsync(c);
            Assert.Empty(beforeFault.Except(numbers));

            TimeSpan ofFault = await writers.LongestPauseAsync(async () =>
            {
                await c.PowerOffAsync(primary);
                await c.Lan.UntilPrintsAsync("lacks redundancy: 2 of 3 members are healthy", "cluster", "status");
            });
            c.Note($"kill the primary: {ofFault.TotalSeconds:0.0} s without a write");
            Assert.All([ofUpdate, ofFault], static pause => Assert.InRange(pause, TimeSpan.Zero, TimeSpan.FromSeconds(45)));

            await c.PowerOnAsync(primary);
            await c.UntilWellAsync();
            Assert.Empty(beforeFault.Except((await NumbersAsync(c)).Lines));
        }
    });

    private static Task<(LanNode Node, string[] Lines)> NumbersAsync(CatalogCluster c) =>
        c.InRedisAsync("print(*redis.smembers('numbers'), sep='\\n')");

    private static async Task InstallMonitoringAsync(CatalogCluster c)
    {
        // It gives the package a task to discover, and an alert that needs no wait.
        string extra = Path.Combine(c.Home, "extra.yaml");
        await File.WriteAllTextAsync(extra, """
            services:
              alertmanager:
                networks: [default, targets]
                deploy: { labels: { prometheus.port: "9093" } }
              prometheus:
                configs: [{ source: mine, target: /etc/prometheus/rules/mine.yml }]
            configs:
              mine: { content: "groups: [{ name: mine, rules: [{ alert: HasLeader, expr: skep_raft_is_leader == 1 }] }]" }
            """);
        await c.ImportBaseImageAsync("catalog/monitoring");
        await c.CtlAsync("catalog", "install", "monitoring", "--set", $"METRICS_PORT={LanNode.MetricsPort}", "--override", extra);

        await UntilRespondsAsync("prometheus:9090/api/v1/query?query=sum(up{job=\"skep\"})", "\"3\"]");
        await UntilRespondsAsync("prometheus:9090/api/v1/query?query=sum(up{job=\"monitoring_alertmanager\"})", "\"1\"]");
        await UntilRespondsAsync("prometheus:9090/api/v1/rules", "SkepNodesDown");
        await UntilRespondsAsync("alertmanager:9093/api/v2/alerts", "HasLeader");

        using HttpClient stranger = c.Lan.Outside.Network.CreateHttpClient();
        using HttpResponseMessage refused = await stranger.GetAsync(new Uri($"http://{c.Lan[1].Address}:9324/metrics"));
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);

        Task UntilRespondsAsync(string url, string text) => c.Lan.UntilPrintsAsync(
            System.Text.RegularExpressions.Regex.Escape(text), "exec", "monitoring_prometheus.1", "curl", "-sg", url);
    }
}
