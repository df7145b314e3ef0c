using System.Globalization;
using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>Each client writes to one of three brokers, which is killed, and reads everything from the others.</summary>
public sealed class Clients_whose_leader_is_killed
{
    private const string Sent = "each once and in order\n";

    [Fact]
    public async Task Lose_no_record_and_get_none_twice()
    {
        var unused = new OneBroker();
        (string Name, Func<string, string, Task<string>> Run)[] clients =
        [
            ("kcat", KcatAsync),
            .. ((Clients_of_Kafka[])
            [
                new Client_confluent_kafka_for_Python(unused), new Client_Confluent_Kafka_for_DOTNET(unused), new Client_kafkajs(unused),
                new Client_platformatic_kafka(unused),
            ]).Select(static c => (c.GetType().Name, (Func<string, string, Task<string>>)((server, topic) =>
                c.RunAsync(server, "order", [topic])))),
        ];
        await using SkepCluster cluster = await Brokers.StartAsync(3);
        foreach ((string topic, Func<string, string, Task<string>> run) in clients)
        {
            await Brokers.OkAsync(cluster, "create", topic);
            string leader = await LeaderAsync(cluster, topic);
            Daemon killed = cluster.Daemons.Single(d => Brokers.AddressOf(d) == leader);
            Task<string> said = run(Brokers.AddressOf(cluster.Daemons.First(d => d != killed)), topic);
            await Wait.Until(
                $"{topic} writes", async () => said.IsCompleted || await HasRecordsAsync(cluster, topic), cluster.LogsAsync);
            await killed.KillAsync();

            Assert.Equal((topic, Sent), (topic, await said));
            killed.Start();
            await Brokers.ServeAsync(cluster, 3);
        }
    }

    private static async Task<string> KcatAsync(string server, string topic)
    {
        const string Program = "/usr/bin/kcat";
        Assert.SkipUnless(File.Exists(Program), $"{Program} is not here: apt-get install kcat");
        string lines = string.Concat(Enumerable.Range(0, 5000).Select(static i => $"{i}\n"));
        _ = (await Shell.RunAsync(Program, ["-b", server, "-P", "-t", topic, "-X", "enable.idempotence=true"], lines)).Ok;
        return (await Shell.RunAsync(Program, ["-b", server, "-C", "-t", topic, "-e", "-q"])).Ok == lines ? Sent : "other than sent\n";
    }

    private static async Task<bool> HasRecordsAsync(SkepCluster cluster, string topic) =>
        (await Brokers.OkAsync(cluster, "consume", topic, "--count", "1", "--from", "beginning")).Length > 0;

    // Where the leader of the topic's only partition serves.
    private static async Task<string> LeaderAsync(SkepCluster cluster, string topic)
    {
        using WireClient client = await WireClient.ConnectAsync(Brokers.AddressOf(cluster.Daemons[0]));
        var request = new MetadataRequest { Topics = [new MetadataTopicName { Name = topic }] };
        MetadataResponse all = await client.AskAsync<MetadataResponse>(12, request);
        int leader = all.Topics.Single().Partitions.Single().LeaderId;
        MetadataBroker broker = all.Brokers.Single(b => b.NodeId == leader);
        return string.Create(CultureInfo.InvariantCulture, $"{broker.Host}:{broker.Port}");
    }
}
