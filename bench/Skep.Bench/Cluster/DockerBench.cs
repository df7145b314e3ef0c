using System.Diagnostics;
using System.Text.Json;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Cluster;

/// <summary>
/// Measures the time to scale a service: three Skep nodes on one engine, alternating with that engine's own swarm. The engine has its own
/// network namespace to isolate its bridges.
/// </summary>
internal static class DockerBench
{
    public static async Task RunAsync(int replicas, int runs)
    {
        Console.WriteLine();
        if (DockerEngine.WhyNot is { } reason)
        {
            throw new InvalidOperationException($"1 -> {replicas} containers: not measured, {reason}");
        }
        using var net = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(net.Wrapper);
        await DockerAsync(engine, "swarm", "init", "--advertise-addr", net.Inside);
        await using LocalCluster cluster = await LocalCluster.StartWithWorkersAsync("unix://" + engine.Socket);
        await CompareAsync(engine, cluster, replicas, runs);
    }

    private static async Task CompareAsync(DockerEngine engine, LocalCluster cluster, int replicas, int runs)
    {
        string version = (await engine.GetAsync("/version")).GetProperty("Version").GetString()!;
        Console.WriteLine(
            $"1 -> {replicas} containers RUNNING on Docker Engine {version}, from the start of swarmctl or docker; alternating");
        Console.WriteLine($"{"run",4} {"ours s",8} {"docker service scale s",24} {"load",6}");
        List<double> ours = [], theirs = [];

        // One warm-up round.
        for (int run = 0; run <= runs; run++)
        {
            double our = await OursAsync(cluster, $"ours-{run}", replicas);
            await UntilNoContainersAsync(engine);
            double their = await TheirsAsync(engine, $"theirs-{run}", replicas);
            await UntilNoContainersAsync(engine);
            if (run > 0)
            {
                ours.Add(our);
                theirs.Add(their);
            }
            Console.WriteLine($"{(run == 0 ? "warm" : run),4} {our,8:0.00} {their,24:0.00} {Machine.Load,6}");
        }
        double ratio = Machine.Median(ours) / Machine.Median(theirs);
        Console.WriteLine(
            $"medians {Machine.Median(ours):0.00} s and {Machine.Median(theirs):0.00} s: ours takes {ratio:0.00}x of Docker's");
    }

    private static async Task<double> OursAsync(LocalCluster cluster, string name, int replicas)
    {
        string id = (await cluster.SwarmctlAsync(
            "service", "create", "--name", name, "--image", "busybox", "--command", "sleep", "--args", "100000")).Trim();
        await cluster.UntilRunningAsync(id, 1);
        long began = Stopwatch.GetTimestamp();
        await cluster.SwarmctlAsync("service", "update", name, "--replicas", $"{replicas}");
        await cluster.UntilRunningAsync(id, (ulong)replicas);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await cluster.RemoveServiceAsync(name);
        return seconds;
    }

    private static async Task<double> TheirsAsync(DockerEngine engine, string name, int replicas)
    {
        await DockerAsync(engine, "service", "create", "--detach", "--no-resolve-image", "--name", name, "busybox", "sleep", "100000");
        await UntilRunningAsync(engine, name, 1);
        long began = Stopwatch.GetTimestamp();
        await DockerAsync(engine, "service", "scale", "--detach", $"{name}={replicas}");
        await UntilRunningAsync(engine, name, replicas);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await DockerAsync(engine, "service", "rm", name);
        return seconds;
    }

    private static Task UntilRunningAsync(DockerEngine engine, string name, int count)
    {
        string path = "/services?status=true&filters=" + Uri.EscapeDataString($"{{\"name\":[\"{name}\"]}}");
        return Machine.UntilAsync($"{count} of Docker's tasks running", TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(50), async () =>
            (await engine.GetAsync(path)).EnumerateArray().Single() is var service
            && service.TryGetProperty("ServiceStatus", out JsonElement status)
            && status.GetProperty("RunningTasks").GetInt32() >= count);
    }

    private static Task UntilNoContainersAsync(DockerEngine engine) =>
        Machine.UntilAsync(
            "the containers to be gone",
            TimeSpan.FromMinutes(5),
            TimeSpan.FromMilliseconds(500),
            async () => (await engine.ContainersAsync()).Count == 0);

    private static Task<string> DockerAsync(DockerEngine engine, params string[] arguments) =>
        Machine.RunAsync("docker", ["--host", "unix://" + engine.Socket, .. arguments]);
}
