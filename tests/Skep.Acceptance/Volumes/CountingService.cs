using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Volumes;

/// <summary>A service that appends the next number to a file, and logs it. Its volume has its name.</summary>
internal sealed class CountingService(LanCluster c, string name)
{
    // While the file /data/slow exists, it ignores its stop signal, so a test can act at that step of an operation.
    private const string Script = "trap 'stop=1' TERM; cd /data; test -f filler || head -c 3000000 /dev/urandom >filler; touch numbers; "
        + "n=$(wc -l <numbers); while test -z $stop || test -f slow; do n=$((n+1)); echo $n >>numbers; echo $n; sleep 0.1; done";

    public static async Task<CountingService> StartAsync(LanCluster c, string name, LanNode node)
    {
        await c.Skep.OkAsync(
            "service", "create", "--name", name, "--image", "busybox", "--mount", $"type=volume,source={name},target=/data",
            "--stop-grace-period", "5m", "--command", "/bin/sh", "--args", $"-c,{Script}", node.Only);
        await c.Skep.RunsAsync(name, 1);
        await c.Skep.OkAsync("service", "update", name, "--constraint-rm", $"node.hostname=={node.Name}");
        var service = new CountingService(c, name);
        await service.CountsOnAsync(node);
        return service;
    }

    /// <summary>Asserts that the status, the leader's log and a metric name a failure.</summary>
    public static async Task NamesFailureAsync(LanCluster c, string pattern)
    {
        Daemon daemon = await c.Skep.LeaderAsync();
        LanNode leader = c.Nodes.Single(n => n.Daemon == daemon);
        await c.UntilPrintsAsync(pattern, "cluster", "status");
        await c.UntilLogsAsync(leader, pattern);
        Assert.True(await leader.MetricAsync("skep_volumes_operations_total", "result=\"failed\"") > 0);
    }

    public string DirectoryOn(LanNode node) => Path.Combine(node.Machine.Engine.Directory, "data", "volumes", name);

    public string FileOn(LanNode node, string file) => Path.Combine(DirectoryOn(node), "_data", file);

    public async Task<SwarmTask> CountsOnAsync(LanNode node)
    {
        SwarmTask task = (await c.Skep.RunsAsync(name, 1, t => t.NodeId == node.Id))[0];
        int before = Posix.Read(FileOn(node, "numbers")).Length;
        await Wait.Until($"{name} counts on {node.Name}", () => Posix.Read(FileOn(node, "numbers")).Length > before);
        return task;
    }

    /// <summary>A task that started without some of the numbers would log them a second time.</summary>
    public async Task HasLostNothingOnAsync(LanNode node)
    {
        await CountsOnAsync(node);
        int[] logged =
        [
            .. (await c.Skep.OkAsync("service", "logs", name)).Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture)),
        ];
        Assert.NotEmpty(logged);
        Assert.Distinct(logged);
    }

    /// <summary>Starts an operation, and causes a fault while that waits for the task to stop.</summary>
    public async Task WhileStoppingAsync(LanNode node, Func<Task> start, Func<Task> fault)
    {
        await File.WriteAllTextAsync(FileOn(node, "slow"), "");
        await start();
        await c.UntilPrintsAsync($"waiting for task {name}.1 to stop", "volume", "operations");
        await fault();
        File.Delete(FileOn(node, "slow"));
    }
}
