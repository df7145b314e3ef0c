using System.Diagnostics;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Display;

/// <summary>Measures the total run time of <c>swarmctl exec</c> and <c>docker exec</c>.</summary>
internal static class ExecBench
{
    public static async Task RunAsync(int rounds)
    {
        if (DockerEngine.WhyNot is { } reason)
        {
            Console.WriteLine($"exec is not measured: {reason}");
            return;
        }
        using var net = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(net.Wrapper);
        await using LocalCluster cluster = await LocalCluster.StartWithWorkersAsync("unix://" + engine.Socket);
        string id = (await cluster.SwarmctlAsync(
            "service", "create", "--name", "measured", "--image", "busybox", "--command", "sleep", "--args", "100000")).Trim();
        await cluster.UntilRunningAsync(id, 1);
        string container = (await engine.ContainersAsync()).Single().GetProperty("Id").GetString()!;
        List<double> ours = [], theirs = [];
        for (int round = 0; round <= rounds; round++)
        {
            double our = await SecondsAsync(() => cluster.SwarmctlAsync("exec", "measured", "true"));
            double their = await SecondsAsync(
                () => Machine.RunAsync("docker", ["--host", "unix://" + engine.Socket, "exec", container, "true"]));
            if (round > 0)
            {
                ours.Add(our);
                theirs.Add(their);
            }
        }
        double ratio = Machine.Median(ours) / Machine.Median(theirs);
        Console.WriteLine(
            $"exec … true, medians of {rounds}, alternating: docker {Machine.Median(theirs) * 1000:0} ms, swarmctl "
            + $"{Machine.Median(ours) * 1000:0} ms: {ratio:0.00}x");
        await cluster.RemoveServiceAsync("measured");
    }

    private static async Task<double> SecondsAsync(Func<Task> runAsync)
    {
        long began = Stopwatch.GetTimestamp();
        await runAsync();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
