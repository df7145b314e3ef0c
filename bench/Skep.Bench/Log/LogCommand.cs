using System.CommandLine;
using System.Diagnostics;
using Skep.Bench.Commands;
using Skep.Raft;

namespace Skep.Bench.Log;

/// <summary>Measures proposals per second and per sync for a single voter with real fdatasync.</summary>
internal static class LogCommand
{
    private const int PayloadSizeBytes = 128;

    public static Benchmark Create()
    {
        Argument<string> parent = Inputs.DiskDirectory();
        var seconds = new Argument<double>("seconds")
        {
            Description = "Seconds of each row",
            DefaultValueFactory = static _ => 5,
        };
        var command = new Benchmark("log", "Appends to the Raft log, without replication") { parent, seconds };
        command.SetAction((parsed, _) => MeasureAsync(parsed.GetRequiredValue(parent), parsed.GetValue(seconds)));
        return command;
    }

    private static async Task MeasureAsync(string parent, double seconds)
    {
        string directory = Path.Combine(parent, $"skep-bench-log-{Environment.ProcessId}");
        try
        {
            double bare = BareSync.Measure(directory, TimeSpan.FromSeconds(Math.Min(seconds, 2)));
            Console.WriteLine($"bare write of one record and fdatasync, one thread: {bare:N0} per second");
            Console.WriteLine($"{"callers",8} {"proposals/s",14} {"syncs/s",10} {"per sync",9} {"p50 ms",8} {"p99 ms",8} {"of bare",9}");
            foreach (int callers in new[] { 1, 64, 512 })
            {
                Directory.Delete(directory, recursive: true);
                var self = new RaftMember(1, "");
                await using RaftHost host = await RaftHost.OpenAsync(new RaftHostOptions
                {
                    Directory = directory,
                    DataKey = new byte[32],
                    Member = self,
                    Dial = static (_, _) => throw new IOException("the group has no other members"),
                });
                ReplicaGroup group = await host.OpenGroupAsync(
                    new ReplicaGroupOptions { GroupId = 1, BootstrapMembers = [self] }, new NullMachine());
                await group.WaitForAsync(static s => s.IsReady);
                await RunAsync(group, callers, TimeSpan.FromSeconds(1));
                long syncs = group.Metrics.Syncs;
                (long count, TimeSpan elapsed, List<long> times) = await RunAsync(group, callers, TimeSpan.FromSeconds(seconds));
                syncs = group.Metrics.Syncs - syncs;
                times.Sort();
                Console.WriteLine(
                    $"{callers,8} {count / elapsed.TotalSeconds,14:N0} {syncs / elapsed.TotalSeconds,10:N0} "
                    + $"{(double)count / syncs,9:N1} {Milliseconds(times[times.Count / 2]),8:N2} "
                    + $"{Milliseconds(times[times.Count * 99 / 100]),8:N2} "
                    + $"{count / elapsed.TotalSeconds / bare,8:N1}x");
            }
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static double Milliseconds(long ticks) => ticks * 1000.0 / Stopwatch.Frequency;

    private static async Task<(long Count, TimeSpan Elapsed, List<long> Times)> RunAsync(
        ReplicaGroup group, int callers, TimeSpan duration)
    {
        long began = Stopwatch.GetTimestamp();
        long end = began + (long)(duration.TotalSeconds * Stopwatch.Frequency);
        List<long>[] results = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
        {
            byte[] payload = new byte[PayloadSizeBytes];
            var times = new List<long>();
            while (Stopwatch.GetTimestamp() is var start && start < end)
            {
                await group.ProposeAsync(payload);
                times.Add(Stopwatch.GetTimestamp() - start);
            }

            return times;
        })));
        return (results.Sum(r => (long)r.Count), Stopwatch.GetElapsedTime(began), [.. results.SelectMany(r => r)]);
    }
}
