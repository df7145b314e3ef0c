using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>A producer's throughput, and the brokers' memory, while all three compact another topic. Needs kcat.</summary>
internal static class CompactionTable
{
    private const string Kcat = "/usr/bin/kcat";

    public static async Task PrintAsync(LoadProgram load, int rounds, int seconds, int keys)
    {
        if (!File.Exists(Kcat))
        {
            throw new InvalidOperationException("there is no kcat here: apt-get install kcat");
        }
        await using Ours ours = await Ours.StartAsync(load);
        string topic = await ours.CreateAsync();
        await FillAsync(ours, topic, keys);
        var how = new Load(100, 5, 131072, 10_000, seconds);
        await ours.ProduceAsync(how with { Seconds = 1 });
        List<LoadResult> without = [], during = [];
        async Task MeasureAloneAsync()
        {
            for (int round = 0; round < rounds; round++)
            {
                without.Add(await ours.ProduceAsync(how));
            }
        }

        await MeasureAloneAsync();
        double[] before = [.. ours.Group.Pids.Select(Machine.RssMb)];
        double growth = 0;
        long began = Stopwatch.GetTimestamp();
        await ours.SwarmctlAsync("config", topic, "cleanup.policy=compact", "max.compaction.lag.ms=1");
        while (await FirstOffsetAsync(ours, topic) < keys)
        {
            if (Stopwatch.GetElapsedTime(began) > TimeSpan.FromMinutes(20))
            {
                throw new TimeoutException("the topic was not compacted within 20 minutes");
            }
            during.Add(await ours.ProduceAsync(how));
            growth = Math.Max(growth, ours.Group.Pids.Zip(before, static (pid, mb) => Machine.RssMb(pid) - mb).Max());
        }
        double took = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await ours.SwarmctlAsync("delete", topic);
        await MeasureAloneAsync();

        static double Rate(List<LoadResult> results) => Machine.Median(results.Select(static r => r.PerSecond));
        static void Print(string name, List<LoadResult> results) => Console.WriteLine(
            $"{name,-28} {Rate(results),12:0} {Machine.Median(results.Select(static r => r.P99 / 1e3)),9:0.00} {results.Count,6}");
        Console.WriteLine($"{"three replicas",-28} {"records/s",12} {"p99 ms",9} {"runs",6}");
        Print("before and after", without);
        Print("during compaction", during);
        Console.WriteLine(
            $"{keys:N0} keys, each written twice, compacted in {took:0} s: {Rate(during) / Rate(without):0.00} of the throughput, "
            + $"and up to {growth:0} MB more per broker");
    }

    private static async Task FillAsync(Ours ours, string topic, int keys)
    {
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(file, Enumerable.Range(0, 2 * keys).Select(i => $"key-{i % keys:d8}:value-{i:d10}"));
            await Machine.RunAsync(Kcat, ["-b", ours.Brokers, "-P", "-t", topic, "-K:", "-X", "enable.idempotence=true", "-l", file]);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static async Task<long> FirstOffsetAsync(Ours ours, string topic) =>
        long.Parse(await Machine.RunAsync(Kcat, ["-b", ours.Brokers, "-C", "-t", topic, "-q", "-c", "1", "-f", "%o"]));
}
