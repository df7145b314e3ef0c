using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>What clients assemble from the responses of several brokers.</summary>
public sealed class Clients_of_three_brokers
{
    private const int Brokers = 3;

    [Fact]
    public async Task A_group_is_listed_once()
    {
        string[] addresses = [.. Enumerable.Range(0, Brokers).Select(static _ => $"127.0.0.1:{Ports.Free()}")];
        await using var cluster = new SkepCluster();
        await cluster.FoundAsync(Serving(addresses[0]));
        string token = await cluster.WorkerTokenAsync();
        for (int i = 1; i < Brokers; i++)
        {
            cluster.Join($"node-{i + 1}", token, Serving(addresses[i]));
        }
        await Wait.Until($"{Brokers} brokers serve", async () => await CountAsync(addresses[^1]) == Brokers, cluster.LogsAsync);
        Assert.Equal("Stable, consumer, 1 member\n", await KafkaScripts.ConfluentAsync([addresses[^1], "described", "listed"]));
    }

    private static string[] Serving(string address) => ["--streams", address, "--streams-peers", $"127.0.0.1:{Ports.Free()}"];

    private static async Task<int> CountAsync(string address)
    {
        using WireClient client = await WireClient.ConnectAsync(address);
        return (await client.AskAsync<MetadataResponse>(13, new MetadataRequest { Topics = [] })).Brokers.Length;
    }
}
