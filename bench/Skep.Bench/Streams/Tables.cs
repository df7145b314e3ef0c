using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>The tables that are printed.</summary>
internal static class Tables
{
    private static readonly (string Name, Load Load)[] Rows =
    [
        ("100 bytes, large batches", new(100, 5, 131072, 10_000, 0)),
        ("100 bytes, linger 0", new(100, 0, 16384, 10_000, 0)),
        ("1,000 bytes, large batches", new(1000, 5, 131072, 10_000, 0)),
        ("one at a time", new(100, 0, 16384, 1, 0)),
    ];

    public static async Task RatesAsync(LoadProgram load, int rounds, int seconds)
    {
        await using Ours ours = await Ours.StartAsync(load);
        await using Nats nats = await Nats.StartAsync(load);
        await using Ours? before = Environment.GetEnvironmentVariable("SKEP_EARLIER_BIN") is { Length: > 0 } earlier
            ? await Ours.StartAsync(load, earlierBuild: earlier)
            : null;
        IContender[] contenders = before is null ? [ours, nats] : [ours, before, nats];
        var results = new Dictionary<(string, string), List<(LoadResult Result, double Cpu)>>();
        for (int round = 0; round <= rounds; round++)
        {
            foreach ((string row, Load how) in Rows)
            {
                foreach (IContender contender in round % 2 == 0 ? contenders : contenders.Reverse())
                {
                    double used = contender.CpuSeconds;
                    LoadResult result = await contender.ProduceAsync(how with { Seconds = round == 0 ? 1 : seconds });
                    if (round > 0)
                    {
                        // The first round warms both up.
                        results.TryAdd((row, contender.Name), []);
                        results[(row, contender.Name)].Add((result, contender.CpuSeconds - used));
                    }
                }
            }
        }
        Console.WriteLine(
            $"{"three replicas",-28} {"",6} {"records/s",12} {"p50 ms",9} {"p99 ms",9} {"CPU s/M",9} {"Skep / it (range)",20}");
        foreach ((string row, Load how) in Rows)
        {
            double Rate(string name) => Machine.Median(results[(row, name)].Select(static r => r.Result.PerSecond));
            foreach (string name in contenders.Select(static c => c.Name))
            {
                List<(LoadResult Result, double Cpu)> all = results[(row, name)];
                double[] ratios = [.. results[(row, "Skep")].Zip(all, static (a, b) => a.Result.PerSecond / b.Result.PerSecond)];
                string ratio = name == "Skep" ? "" : $"{Machine.Median(ratios):0.00} ({ratios.Min():0.00}-{ratios.Max():0.00})";
                Console.WriteLine(
                    $"{row,-28} {name,6} {Rate(name),12:0} {Machine.Median(all.Select(static r => r.Result.P50 / 1e3)),9:0.00} "
                    + $"{Machine.Median(all.Select(static r => r.Result.P99 / 1e3)),9:0.00} "
                    + $"{Machine.Median(all.Select(static r => r.Cpu / r.Result.Count * 1e6)),9:0.00} {ratio,20}");
            }
            LoadResult alone = await load.RunAsync(
                "produce", "mock", "t", $"{how.Bytes}", $"{how.LingerMs}", $"{how.BatchBytes}", "5", $"{how.Outstanding}", "0", "1", "1");
            Console.WriteLine($"{"",-28} {"client",6} {alone.PerSecond,12:0} {alone.P50 / 1e3,9:0.00} {alone.P99 / 1e3,9:0.00}");
        }
    }

    public static async Task PaceAsync(LoadProgram load, int rounds, int seconds)
    {
        await using Ours ours = await Ours.StartAsync(load);
        string topic = await ours.CreateAsync();
        var results = new List<LoadResult>();
        for (int i = 0; i < rounds; i++)
        {
            results.Add(await load.RunAsync("pace", ours.Brokers, topic, "100", "1000", $"{seconds}"));
        }
        Console.WriteLine(
            $"producer to consumer, 1,000 records/s, linger 0: p50 {Machine.Median(results.Select(static r => r.P50 / 1e3)):0.00} ms, "
            + $"p99 {Machine.Median(results.Select(static r => r.P99 / 1e3)):0.00} ms");
    }

    public static async Task ReadAsync(LoadProgram load, int rounds)
    {
        await using Ours ours = await Ours.StartAsync(load);
        foreach (int bytes in (int[])[100, 1000])
        {
            string topic = await ours.CreateAsync();
            LoadResult written = await load.RunAsync(
                "produce", ours.Brokers, topic, $"{bytes}", "5", "131072", "5", "100000", "0", "4", "1");
            var rates = new List<double>();
            for (int i = 0; i < rounds; i++)
            {
                rates.Add((await load.RunAsync("read", ours.Brokers, topic, $"{written.Count}")).PerSecond);
            }
            Console.WriteLine($"read from the start, {bytes} bytes: {Machine.Median(rates):0} records/s");
        }
    }

    public static async Task PartitionsAsync(LoadProgram load, int seconds)
    {
        const int Many = 10_000;
        await using Ours ours = await Ours.StartAsync(load, brokers: 1);
        int pid = ours.Group.Pids.Single();
        double before = Machine.RssMb(pid);
        string one = await ours.CreateAsync(null, 1, 1), some = await ours.CreateAsync(null, 64, 1);
        await ours.CreateAsync("many", Many, 1);
        LoadResult single = await load.RunAsync("produce", ours.Brokers, one, "100", "5", "131072", "5", "100000", "0", $"{seconds}", "1");
        LoadResult spread = await load.RunAsync(
            "produce", ours.Brokers, some, "100", "5", "131072", "5", "100000", "0", $"{seconds}", "64");
        double memory = Machine.RssMb(pid);
        ours.Group.Kill(0);
        long began = Stopwatch.GetTimestamp();
        ours.Group.Start(0);
        await Machine.UntilAsync("the broker", TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(10), async () =>
        {
            try
            {
                return (await ours.SwarmctlAsync("why", one)).Contains("is healthy", StringComparison.Ordinal);
            }
            catch (InvalidOperationException)
            {
                return false;
            }
        });
        Console.WriteLine($"{Many} partitions: started in {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s, {memory:0} MB, "
            + $"{before:0} MB without them; 64 partitions in turn {spread.PerSecond / single.PerSecond:0.00} times the "
            + "rate of one");
    }
}
