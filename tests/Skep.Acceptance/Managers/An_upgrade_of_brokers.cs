using System.Buffers.Binary;
using Confluent.Kafka;
using Skep.Acceptance.Streams;
using Skep.Kafka;

namespace Skep.Acceptance.Managers;

/// <summary>Three managers of the latest release, which are brokers, become this build one after another while clients work.</summary>
public sealed class An_upgrade_of_brokers
{
    private const string Topic = "steady";
    private const int Partitions = 3;
    private const int RecordsPerStep = 25;

    [Fact]
    public async Task Loses_no_record_while_each_build_leads_the_other_and_a_node_goes_back_to_the_release()
    {
        await using SkepCluster c = await Brokers.StartAsync(3, program: Release.V0_2.Swarmd);
        (Daemon one, Daemon two, Daemon three) = (c.Daemons[0], c.Daemons[1], c.Daemons[2]);
        await Brokers.OkAsync(c, "create", Topic, "--partitions", $"{Partitions}", "--replicas", "3");
        await using var traffic = new SteadyTraffic(
            Brokers.AllOf(c), Enumerable.Range(0, Partitions).Select(static p => new TopicPartition(Topic, p)));
        await EachBrokerLeadsAsync(c, traffic);

        (Daemon Node, string Program)[] steps =
        [
            (one, Programs.Swarmd),
            (two, Programs.Swarmd),
            (one, Release.V0_2.Swarmd),
            (three, Programs.Swarmd),
        ];
        foreach ((Daemon node, string program) in steps)
        {
            await RestartAsync(c, node, program);
            await EachBrokerLeadsAsync(c, traffic);
        }

        // The release has led the managers; this build leads them too while a released node is left.
        while (await c.LeaderAsync() == one)
        {
            await RestartAsync(c, one, Release.V0_2.Swarmd);
            await EachBrokerLeadsAsync(c, traffic);
        }
        Assert.Contains("needs all managers and brokers upgraded", (await CreateCompactedAsync(c)).Errors, StringComparison.Ordinal);
        await RestartAsync(c, one, Programs.Swarmd);
        await EachBrokerLeadsAsync(c, traffic);

        Assert.Empty(await traffic.EndAsync());
        foreach (Daemon node in c.Daemons)
        {
            Assert.Equal(Partitions * traffic.Written, RecordsOnDisk(node));
        }
        string[] released = ["streams", "consume", Topic, "--server", Brokers.AllOf(c)];
        Assert.Equal(Partitions * traffic.Written, (await Shell.RunAsync(Release.V0_2.Swarmctl, released)).Ok.Count('\n'));
        await Wait.Until("compaction is available", async () => (await CreateCompactedAsync(c)).Exit == 0, c.LogsAsync);
        await CommitsATransactionAsync(c, before: Partitions * traffic.Written);
    }

    private static Task<Said> CreateCompactedAsync(SkepCluster c) =>
        Brokers.CtlAsync(c, null, "create", "latest", "--config", "cleanup.policy=compact");

    // The partitions were written by the release.
    private static async Task CommitsATransactionAsync(SkepCluster c, long before)
    {
        using IProducer<Null, string> producer = TransactionalProducers.Start(Brokers.AllOf(c), "upgraded");
        await producer.BeginAsync(Topic, "aborted", Partitions);
        producer.AbortTransaction(TransactionalProducers.Timeout);
        await producer.BeginAsync(Topic, "committed", Partitions);
        producer.CommitTransaction(TransactionalProducers.Timeout);
        string[] read = [];
        await Wait.Until(
            "the transaction is read",
            async () => (read = await Brokers.ConsumeAsync(c, Topic)).Count(static r => r == "committed") == Partitions);
        Assert.Equal(before + Partitions, read.Length);
    }

    private static async Task RestartAsync(SkepCluster c, Daemon node, string program)
    {
        node.Signal(Posix.Terminate);
        Assert.Equal(0, await node.EndedAsync());
        node.Program = program;
        await c.ReturnAsync(node, 3);
    }

    // Each broker leads one partition and follows the two others, and takes records so.
    private static async Task EachBrokerLeadsAsync(SkepCluster c, SteadyTraffic traffic)
    {
        await Wait.Until("each broker leads a partition, and all are in sync", () => ElectAsync(c), c.LogsAsync);
        long enough = Partitions * (traffic.Written + RecordsPerStep);
        await Wait.Until(
            "each broker has further records", () => Task.FromResult(c.Daemons.All(d => RecordsOnDisk(d) >= enough)), c.LogsAsync);
    }

    private static async Task<bool> ElectAsync(SkepCluster c)
    {
        const short Version = 12;
        await Brokers.OkAsync(c, "elect", Topic);
        using WireClient client = await WireClient.ConnectAsync(Brokers.AddressOf(c.Manager));
        MetadataResponse metadata = await client.AskAsync<MetadataResponse>(
            Version, new MetadataRequest { Topics = [new MetadataTopicName { Name = Topic }] });
        MetadataPartition[] partitions = metadata.Topics[0].Partitions;
        return partitions.Where(static p => p.LeaderId >= 0 && p.IsrNodes.Length == 3).DistinctBy(static p => p.LeaderId).Count() == 3;
    }

    // No other topic has records.
    private static long RecordsOnDisk(Daemon node)
    {
        const int LengthAt = 8, CountAt = 57;
        long records = 0;
        foreach (string segment in Directory.EnumerateFiles(Path.Combine(node.StateDirectory, "streams"), "*.log"))
        {
            using var file = new FileStream(segment, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            byte[] header = new byte[CountAt + sizeof(int)];
            while (file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) == header.Length)
            {
                records += BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(CountAt));
                file.Position += LengthAt + sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(LengthAt)) - header.Length;
            }
        }
        return records;
    }
}
