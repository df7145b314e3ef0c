using System.Diagnostics;
using Google.Protobuf;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>What transactions cost their producers and the managers. Each row alternates between runs without and with them.</summary>
internal static class TransactionTable
{
    private const int ManyProducers = 100;

    public static async Task PrintAsync(LoadProgram load, int rounds, int seconds)
    {
        await using Ours ours = await Ours.StartAsync(load);
        async Task<LoadResult> ProduceAsync(bool transacts, int producers, int records, int periodMs, int forSeconds)
        {
            string topic = await ours.CreateAsync();
            LoadResult result = await load.RunAsync(
                "transact", ours.Brokers, topic, transacts ? "1" : "0", $"{producers}", $"{records}", $"{periodMs}", $"{forSeconds}");
            await ours.SwarmctlAsync("delete", topic);
            return result;
        }

        List<double> commitRates = [];
        async Task<double> ClusterWriteAsync(bool besideProducers)
        {
            const int StartSeconds = 4;
            if (!besideProducers)
            {
                return await WriteP99Async(ours.Group, seconds);
            }

            Task<LoadResult> producing = ProduceAsync(transacts: true, ManyProducers, records: 10, periodMs: 100, StartSeconds + seconds);
            await Task.Delay(TimeSpan.FromSeconds(StartSeconds));
            double p99 = await WriteP99Async(ours.Group, seconds);
            commitRates.Add((await producing).PerSecond);
            return p99;
        }

        Console.WriteLine($"{"transactions, three replicas",-50} {"without",10} {"with",10} {"ratio (range)",20}");
        await RowAsync("10 records at a time, p50 ms", rounds, async with =>
            (await ProduceAsync(with, producers: 1, records: 10, periodMs: 0, seconds)).P50 / 1e3);
        await RowAsync("a commit every 100 ms, 1,000 records/s", rounds, async with =>
            (await ProduceAsync(with, producers: 1, records: 0, periodMs: 100, seconds)).PerSecond / 1e3);
        await RowAsync($"a cluster write beside {ManyProducers} producers, p99 ms", rounds, ClusterWriteAsync);
        Console.WriteLine($"These producers committed {Machine.Median(commitRates):0} transactions/s of {ManyProducers * 10} attempted.");
    }

    private static async Task RowAsync(string name, int rounds, Func<bool, Task<double>> measure)
    {
        List<(double Without, double With)> results = [];
        for (int round = 0; round < rounds; round++)
        {
            results.Add((await measure(false), await measure(true)));
        }
        double[] ratios = [.. results.Select(static r => r.With / r.Without)];
        Console.WriteLine(
            $"{name,-50} {Machine.Median(results.Select(static r => r.Without)),10:0.00} "
            + $"{Machine.Median(results.Select(static r => r.With)),10:0.00} "
            + $"{$"{Machine.Median(ratios):0.00} ({ratios.Min():0.00}-{ratios.Max():0.00})",20}");
    }

    private static async Task<double> WriteP99Async(LocalCluster group, int seconds)
    {
        int leader = await group.LeaderAsync();
        List<double> tookMs = [];
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < seconds;)
        {
            long sent = Stopwatch.GetTimestamp();
            await group.ControlOf(leader).CreateConfigAsync(
                new() { Spec = new() { Annotations = new() { Name = $"{Guid.NewGuid():N}" }, Data = ByteString.CopyFromUtf8("x") } });
            tookMs.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }
        return tookMs.Order().ElementAt(tookMs.Count * 99 / 100);
    }
}
