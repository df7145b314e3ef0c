using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Cluster;

/// <summary>Measures the run time of a short command, and the resource usage of an idle manager.</summary>
internal static class CliBench
{
    private const string GoMs = "7-9";
    private const double GoWorstMs = 9;

    public static async Task RunAsync(int runs, int idleSeconds)
    {
        await using LocalCluster cluster = await LocalCluster.StartWithWorkersAsync();
        Environment.SetEnvironmentVariable("SWARM_SOCKET", cluster.ControlSocket);
        string swarmctl = cluster.Swarmctl;
        var all = new List<double>();
        for (int i = 0; i < runs + 5; i++)
        {
            double ms = await OnceAsync(swarmctl);

            // The first runs load the binary into the page cache.
            if (i >= 5)
            {
                all.Add(ms);
            }
        }
        all.Sort();
        double median = Machine.Median(all);
        Console.WriteLine();
        Console.WriteLine(
            $"swarmctl node ls, a whole process, {runs} runs: median {median:0.0} ms, best {all[0]:0.0}, p90 "
            + $"{all[all.Count * 9 / 10]:0.0}; load {Machine.Load}");
        Console.WriteLine($"Go's took {GoMs} ms (recorded separately): {median / GoWorstMs:0.00}x of {GoWorstMs} ms");

        // Exclude JIT compilation in the first minute from the idle measurement.
        await Task.Delay(TimeSpan.FromSeconds(60));
        double before = Machine.CpuSeconds(cluster.PidOf(0));
        long began = Stopwatch.GetTimestamp();
        await Task.Delay(TimeSpan.FromSeconds(idleSeconds));
        double cpu = (Machine.CpuSeconds(cluster.PidOf(0)) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        Console.WriteLine(
            $"idle manager with 3 nodes over {idleSeconds} s: {cpu:P2} of one core after a minute of rest, "
            + $"{Machine.RssMb(cluster.PidOf(0)):0} MB; load {Machine.Load}");
    }

    private static async Task<double> OnceAsync(string swarmctl)
    {
        long began = Stopwatch.GetTimestamp();
        using Process process =
            Process.Start(new ProcessStartInfo(swarmctl, ["node", "ls"]) { RedirectStandardOutput = true })!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        double ms = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return process.ExitCode == 0 && output.Split('\n').Count(static l => l.Contains("READY", StringComparison.Ordinal)) == 3
            ? ms
            : throw new InvalidOperationException($"swarmctl node ls exited with {process.ExitCode} and printed\n{output}");
    }
}
