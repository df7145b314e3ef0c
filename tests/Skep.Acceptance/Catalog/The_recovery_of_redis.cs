using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

/// <summary>The rare operations in the package's guide, on an exported copy that is a source of its own.</summary>
[Soak]
[Collection(CatalogCluster.Name)]
public sealed class The_recovery_of_redis(ITestOutputHelper output)
{
    // Prints the seconds until the first refusal.
    private const string WriteUntilRefused = """
        import time
        start = time.monotonic()
        try:
            while time.monotonic() - start < 60:
                redis.incr("doomed")
                time.sleep(0.05)
        except Exception as error:
            assert "NOREPLICAS" in str(error), error
        print(time.monotonic() - start)
        """;

    // Prints what the proxy is told meanwhile.
    private const string FreezeSentinel = """
        import os, servers, urllib.request
        os.kill(servers.sentinel.info()["process_id"], 19)
        print(urllib.request.urlopen("http://127.0.0.1:8009/primary", timeout=3).status)
        """;

    // Sentinel enters TILT mode after a pause of 2 s.
    private const string PauseSentinel = """
        import os, servers, time
        sentinel = servers.sentinel.info()["process_id"]
        os.kill(sentinel, 19)
        time.sleep(2.5)
        os.kill(sentinel, 18)
        """;

    private const string BreakLink = "redis.config_set('masterauth', 'wrong'); redis.client_kill_filter(_type='master')";
    private const string CountReplicas = "redis.incr('count'); print(redis.wait(2, 1500))";

    [Fact]
    public Task Works_as_its_guide_says() => CatalogCluster.RunAsync(output, [], async c =>
    {
        await c.ImportBaseImageAsync("catalog/redis");
        await Task.WhenAll(c.Lan.Nodes.Select(VolumeDisk.MountAsync));
        await c.AddRepositoryAsync();
        await c.CtlAsync("catalog", "export", "redis", "--output", Directory.CreateDirectory(Path.Combine(c.Home, "mine")) + "/redis");
        await PublishAsync(c, "redis:7.0.0", "redis:mine");
        await c.CtlAsync("catalog", "install", "mine/redis", "cache", "--set", "REPOSITORY=offsite");

        await RestoreBackupOfUpgradeAsync(c);
        await FreezeSentinelOfPrimaryAsync(c);
        await PauseSentinelAsync(c);
        await BreakLinkOfReplicaAsync(c);
        await FillDiskOfPrimaryAsync(c);
        await FillDiskOfReplicaAsync(c);
        await CutOffPrimaryAsync(c);
        await TakeOverAfterPowerFailureAsync(c);
        await DeployExportAsync(c);
    });

    private static async Task PublishAsync(CatalogCluster c, string text, string replacement)
    {
        string file = Path.Combine(c.Home, "mine/redis/compose.yaml");
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace(text, replacement));
        await c.CtlAsync("catalog", "source", "add", "mine", "mine");
    }

    private static async Task RestoreBackupOfUpgradeAsync(CatalogCluster c)
    {
        await WriteAsync(c, "before the upgrade");
        await PublishAsync(c, "version: 7.0.0", "version: 7.0.1");
        await c.CtlAsync("catalog", "upgrade", "cache");
        await WriteAsync(c, "after the upgrade");

        await c.CtlAsync("node", "pause", c.Lan[3].Name);
        Assert.Contains("add nodes, or restore with --node", await c.RefusalAsync("stack", "restore", "cache", "--as", "drill"));
        await c.CtlAsync("node", "activate", c.Lan[3].Name);
        await c.CtlAsync("stack", "restore", "cache", "--replace");

        Assert.Equal("before the upgrade", await ReadAsync(c));
    }

    private static async Task FreezeSentinelOfPrimaryAsync(CatalogCluster c)
    {
        (LanNode primary, string[] status) = await c.InRedisAsync(FreezeSentinel);

        Assert.Equal(["200"], status);
        await c.Lan.UntilAsync(
            "it is restarted", async () => (await c.Skep.CtlAsync("service", "logs", "cache_member")).Errors.Contains("Sentinel hangs"));
        await c.InRedisAsync("import servers; servers.sentinel.ping()");
        await c.UntilRecoveredAsync();
        Assert.Equal(primary, await WriteAsync(c, "after the restart of Sentinel"));
    }

    private static async Task PauseSentinelAsync(CatalogCluster c)
    {
        await c.InRedisAsync(PauseSentinel);

        await c.Lan.UntilAsync(
            "it is restarted", async () => (await c.Skep.CtlAsync("service", "logs", "cache_member")).Errors.Contains("in TILT mode"));
        await c.UntilRecoveredAsync();
    }

    private static async Task BreakLinkOfReplicaAsync(CatalogCluster c)
    {
        LanNode primary = await WriteAsync(c, "before the broken link");
        SwarmTask replica = (await c.Skep.RunningAsync("cache_member")).First(task => task.NodeId != primary.Id);

        await c.ExecAsync(replica, CatalogCluster.PythonForRedis(BreakLink));

        await c.Lan.UntilPrintsAsync($"The health check of task cache_member.{replica.Slot} on", "cluster", "status");
        await c.Skep.RunsAsync("cache_member", 3, task => task.Id != replica.Id);
        await c.UntilRecoveredAsync();
    }

    private static async Task FillDiskOfPrimaryAsync(CatalogCluster c)
    {
        LanNode primary = await WriteAsync(c, "before the full disk");
        await VolumeDisk.FillAsync(primary);
        await c.Lan.UntilPrintsAsync($"2 of 3 members are healthy. The disk is full on {primary.Name}", "cluster", "status");
        Assert.Contains("volume is full", (await c.Skep.CtlAsync("service", "logs", "cache_member")).Errors);

        await c.InRedisAsync("redis.set('large', 'x' * 100000)");

        await c.Lan.UntilAsync("another member takes writes", async () => (await c.InRedisAsync("redis.incr('count')")).Node != primary);
        await VolumeDisk.FreeAsync(primary);
        await c.Skep.RunsAsync("cache_member", 3);
        await c.Lan.UntilAsync("both replicas are in sync", async () => (await c.InRedisAsync(CountReplicas)).Lines is ["2"]);
        Assert.Equal("before the full disk", await ReadAsync(c));
    }

    private static async Task FillDiskOfReplicaAsync(CatalogCluster c)
    {
        LanNode primary = await WriteAsync(c, "before the full disk of a replica");
        SwarmTask replica = (await c.Skep.RunningAsync("cache_member")).First(task => task.NodeId != primary.Id);
        await VolumeDisk.FillAsync(c.Lan.NodeOf(replica));

        await c.InRedisAsync("redis.set('large', 'y' * 100000)");

        await c.Skep.RunsAsync("cache_member", 2, task => task.Id != replica.Id);
        await c.Lan.UntilPrintsAsync($"2 of 3 members are healthy. The disk is full on {c.Lan.NodeOf(replica).Name}", "cluster", "status");
        await VolumeDisk.FreeAsync(c.Lan.NodeOf(replica));
        await c.Skep.RunsAsync("cache_member", 3);
        await c.Lan.UntilAsync("both replicas are in sync", async () => (await c.InRedisAsync(CountReplicas)).Lines is ["2"]);
    }

    private static async Task CutOffPrimaryAsync(CatalogCluster c)
    {
        LanNode primary = await WriteAsync(c, "before the partition");
        SwarmTask member = (await c.Skep.RunningAsync("cache_member")).Single(task => task.NodeId == primary.Id);
        c.AskOtherThan(primary);
        await primary.Machine.DisconnectAsync();

        string seconds = await c.ExecAsync(member, CatalogCluster.PythonForRedis(WriteUntilRefused));

        Assert.InRange(double.Parse(seconds, CultureInfo.InvariantCulture), 0, 7);
        await c.Lan.UntilPrintsAsync("lacks redundancy: 2 of 3 members are healthy", "cluster", "status");
        await primary.Machine.ReconnectAsync();
        await c.UntilRecoveredAsync();
        Assert.Equal("before the partition", await ReadAsync(c));
    }

    private static async Task TakeOverAfterPowerFailureAsync(CatalogCluster c)
    {
        LanNode lost = await WriteAsync(c, "before the power failure");
        DateTime since = DateTime.UtcNow;
        await c.KillMembersAsync("cache", [.. c.Lan.Nodes]);
        await Task.WhenAll(c.Lan.Nodes.Except([lost]).Select(node => c.CtlAsync("node", "activate", node.Name)));
        await c.Lan.UntilPrintsAsync("none of its 3 members is healthy[^$]*swarmctl service logs cache_member", "cluster", "status");

        await c.CtlAsync(await c.AdviceAsync("cache", @"exec \S+ python3 /app/take_over.py", since));

        Assert.Equal("before the power failure", await ReadAsync(c));
        await c.CtlAsync("node", "activate", lost.Name);
        await c.UntilRecoveredAsync();
    }

    private static async Task DeployExportAsync(CatalogCluster c)
    {
        await c.CtlAsync("stack", "rm", "--volumes", "cache");

        await c.CtlAsync("stack", "deploy", "-c", "mine/redis/compose.yaml", "cache");

        await WriteAsync(c, "in the export");
        Assert.Equal("in the export", await ReadAsync(c));
    }

    // Returns the primary's node, once both replicas have the value.
    private static async Task<LanNode> WriteAsync(CatalogCluster c, string value) =>
        (await c.InRedisAsync($"redis.set('value', '{value}'); assert redis.wait(2, 1500) == 2")).Node;

    private static async Task<string> ReadAsync(CatalogCluster c) => (await c.InRedisAsync("print(redis.get('value'))")).Lines[0];
}
