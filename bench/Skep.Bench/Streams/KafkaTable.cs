using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>Skep beside a running Kafka of three brokers, in turns. Each has its default durability, so only Skep syncs.</summary>
internal static class KafkaTable
{
    private const int BytesToRead = 150_000_000;

    /// <param name="warmUpSeconds">How long each system produces first. On two cores, a new JVM needs minutes to reach its speed.</param>
    public static async Task PrintAsync(LoadProgram load, string? kafka, int rounds, int seconds, int warmUpSeconds)
    {
        if (kafka is null)
        {
            Console.WriteLine("skipped: specify --kafka with the address of a running Kafka");
            return;
        }

        await using Ours ours = await Ours.StartAsync(load);
        Task<LoadResult> ProduceAsync(string brokers, string topic, Load how) => load.RunAsync(
            "produce", brokers, topic, $"{how.Bytes}", $"{how.LingerMs}", $"{how.BatchBytes}", "5", $"{how.Outstanding}", "0",
            $"{how.Seconds}", "1");
        async Task<LoadResult> ReadAsync(string brokers, string topic, int bytes)
        {
            long count = 0;
            while (count * bytes < BytesToRead)
            {
                count += (await ProduceAsync(brokers, topic, new(bytes, 5, 131072, 100_000, 1))).Count;
            }
            return await load.RunAsync("read", brokers, topic, $"{count}");
        }
        (string Name, Func<string, string, Task<LoadResult>> Run)[] rows =
        [
            ("batches of 100-byte records", (brokers, topic) => ProduceAsync(brokers, topic, new(100, 5, 131072, 10_000, seconds))),
            ("batches of 1,000-byte records", (brokers, topic) => ProduceAsync(brokers, topic, new(1000, 5, 131072, 10_000, seconds))),
            ("one record at a time", (brokers, topic) => ProduceAsync(brokers, topic, new(100, 0, 16384, 1, seconds))),
            ("transactions of 10 records", (brokers, topic) => load.RunAsync(
                "transact", brokers, topic, "1", "1", "10", "0", $"{seconds}")),
            ("consuming 100-byte records", (brokers, topic) => ReadAsync(brokers, topic, 100)),
            ("consuming 1,000-byte records", (brokers, topic) => ReadAsync(brokers, topic, 1000)),
        ];

        foreach (string brokers in (string[])[ours.Brokers, kafka])
        {
            await InNewTopicAsync(brokers, (servers, topic) => ProduceAsync(servers, topic, new(100, 0, 16384, 10_000, warmUpSeconds)));
        }

        Console.WriteLine($"{"per second, three replicas",-32} {"Skep",12} {"Kafka",12} {"Skep / Kafka (range)",22}");
        foreach ((string name, Func<string, string, Task<LoadResult>> run) in rows)
        {
            List<(double Skep, double Kafka)> rates = [];
            for (int round = -1; round < rounds; round++)
            {
                (double, double) pair = (await InNewTopicAsync(ours.Brokers, run), await InNewTopicAsync(kafka, run));
                rates.AddRange(round < 0 ? [] : [pair]);
            }
            double[] ratios = [.. rates.Select(static pair => pair.Skep / pair.Kafka)];
            Console.WriteLine(
                $"{name,-32} {Machine.Median(rates.Select(static r => r.Skep)),12:0} "
                + $"{Machine.Median(rates.Select(static r => r.Kafka)),12:0} "
                + $"{$"{Machine.Median(ratios):0.00} ({ratios.Min():0.00}-{ratios.Max():0.00})",22}");
        }
    }

    private static async Task<double> InNewTopicAsync(string brokers, Func<string, string, Task<LoadResult>> run)
    {
        string topic = $"bench-{Guid.NewGuid():N}";
        await Machine.RunAsync(Binaries.Swarmctl, ["streams", "create", topic, "--replicas", "3", "--server", brokers]);
        double rate = (await run(brokers, topic)).PerSecond;
        await Machine.RunAsync(Binaries.Swarmctl, ["streams", "delete", topic, "--server", brokers]);

        // Pages that Kafka has left dirty would be written during Skep's turn, and delay its syncs.
        await Machine.RunAsync("sync", []);
        return rate;
    }
}
