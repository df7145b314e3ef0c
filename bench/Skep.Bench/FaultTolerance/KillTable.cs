using System.Collections.Concurrent;
using System.Diagnostics;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Bench.Shared;

namespace Skep.Bench.FaultTolerance;

/// <summary>Measures failover time when the leader is killed, and checks for lost writes.</summary>
internal static class KillTable
{
    private const int Writers = 4;
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <returns>How many acknowledged writes are lost.</returns>
    public static async Task<int> RunAsync(int members, int kills)
    {
        await using LocalCluster group = await LocalCluster.StartAsync(members);
        var acknowledged = new ConcurrentDictionary<string, bool>();
        using var stop = new CancellationTokenSource();
        long lastBegan = 0, lastEnded = 0;
        var gate = new Lock();
        Task[] writers = [.. Enumerable.Range(0, Writers).Select(i => Task.Run(() => WriteAsync(i)))];
        var seconds = new List<double>();
        await UntilWrittenAsync(Stopwatch.GetTimestamp());
        for (int kill = 0; kill < kills; kill++)
        {
            int leader = await group.LeaderAsync();
            group.Kill(leader);
            long killed = Stopwatch.GetTimestamp();
            seconds.Add(Stopwatch.GetElapsedTime(killed, await UntilWrittenAsync(killed)).TotalSeconds);
            group.Start(leader);

            // Wait for it to rejoin, or the next kill could break the quorum.
            await group.WholeAsync();
        }
        await stop.CancelAsync();
        await Task.WhenAll(writers);
        HashSet<string> there = [.. (await group.ControlOf(0).ListConfigsAsync(
            new(), deadline: DateTime.UtcNow.AddSeconds(60))).Configs.Select(static c => c.Spec.Annotations.Name)];
        int lost = acknowledged.Keys.Count(name => !there.Contains(name));
        seconds.Sort();
        Console.WriteLine(
            $"| {members} | {kills} | {seconds[seconds.Count / 2]:0.00} s | {seconds[(int)Math.Ceiling(0.99 * seconds.Count) - 1]:0.00} "
            + $"s | {seconds[^1]:0.00} s | {acknowledged.Count:N0} | {lost} |");
        return lost;

        async Task WriteAsync(int writer)
        {
            var random = new Random(writer);
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                string name = $"w{writer}-{i}";
                var spec = new ConfigSpec { Annotations = new() { Name = name }, Data = ByteString.CopyFromUtf8(name) };
                long began = Stopwatch.GetTimestamp();
                try
                {
                    await group.ControlOf(random.Next(members)).CreateConfigAsync(
                        new() { Spec = spec }, deadline: DateTime.UtcNow.AddSeconds(5));
                    acknowledged[name] = true;
                    lock (gate)
                    {
                        if (began > lastBegan)
                        {
                            (lastBegan, lastEnded) = (began, Stopwatch.GetTimestamp());
                        }
                    }
                }
                catch (RpcException)
                {
                    // The outcome is unknown, so it is not counted. The next write uses a new name.
                }
                await Task.Delay(Pause);
            }
        }

        // The acknowledgment time of the first write sent after the given time.
        async Task<long> UntilWrittenAsync(long moment)
        {
            long ended = 0;
            await Machine.UntilAsync("a write", Recovery, TimeSpan.FromMilliseconds(2), () =>
            {
                lock (gate)
                {
                    ended = lastEnded;
                    return Task.FromResult(lastBegan > moment);
                }
            });
            return ended;
        }
    }
}
