using System.Collections.Concurrent;
using System.Diagnostics;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Bench.Shared;

namespace Skep.Bench.Cluster;

/// <summary>Unary gRPC writes against three managers. Skep.Bench.Raft measures pipelined commands without gRPC.</summary>
internal static class CallBench
{
    private const int DataSizeBytes = 128;
    private static readonly TimeSpan WarmingUp = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(int rounds, int seconds)
    {
        await using LocalCluster cluster = await LocalCluster.StartWithWorkersAsync();
        await cluster.SwarmctlAsync("node", "promote", "node-2");
        await cluster.SwarmctlAsync("node", "promote", "node-3");
        await Machine.UntilAsync("three managers", TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100), async () =>
            (await cluster.Control.ListNodesAsync(
                new())).Nodes.Count(static n => n.ManagerStatus?.Reachability == RaftMemberStatus.Types.Reachability.Reachable) == 3);
        Console.WriteLine();
        Console.WriteLine(
            $"configs of {DataSizeBytes} bytes created by unary gRPC calls at the leader of three managers; medians of {rounds} "
            + $"rounds of {seconds} s");
        Console.WriteLine($"{"outstanding",11} {"calls/s",9} {"p50 ms",8} {"p99 ms",8} {"CPU us per call",14} {"load",6}");
        foreach (int outstanding in (int[])[1, 64, 512])
        {
            await CallAsync(cluster, outstanding, WarmingUp);
            var all = new List<Round>();
            for (int i = 0; i < rounds; i++)
            {
                all.Add(await CallAsync(cluster, outstanding, TimeSpan.FromSeconds(seconds)));
            }
            Console.WriteLine(
                $"{outstanding,11} {Machine.Median(all.Select(static r => r.PerSecond)),9:N0} "
                + $"{Machine.Median(all.Select(static r => r.P50Ms)),8:0.00} "
                + $"{Machine.Median(all.Select(static r => r.P99Ms)),8:0.00} "
                + $"{Machine.Median(all.Select(static r => r.CpuMicroseconds)),14:0} {Machine.Load,6}");
        }
    }

    private static async Task<Round> CallAsync(LocalCluster cluster, int outstanding, TimeSpan length)
    {
        var data = ByteString.CopyFrom(new byte[DataSizeBytes]);
        var tookMs = new ConcurrentBag<double>();
        (double manager, double others, _) = cluster.CpuSeconds();
        long began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, outstanding).Select(_ => Task.Run(async () =>
        {
            while (Stopwatch.GetElapsedTime(began) < length)
            {
                long sent = Stopwatch.GetTimestamp();
                await cluster.Control.CreateConfigAsync(
                    new() { Spec = new() { Annotations = new() { Name = $"{Guid.NewGuid():N}" }, Data = data } });
                tookMs.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
            }
        })));
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        (double managerAfter, double othersAfter, _) = cluster.CpuSeconds();
        double[] sorted = [.. tookMs.Order()];
        return new(
            sorted.Length / seconds,
            sorted[sorted.Length / 2],
            sorted[sorted.Length * 99 / 100],
            (managerAfter + othersAfter - manager - others) * 1e6 / sorted.Length);
    }

    private sealed record Round(double PerSecond, double P50Ms, double P99Ms, double CpuMicroseconds);
}
