using System.Buffers.Binary;
using Confluent.Kafka;
using Skep.Acceptance.Streams;
using Skep.Kafka;
using Kind = Skep.V1.BrokerFault.Types.Kind;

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

    [Fact]
    public async Task Keeps_the_first_records_while_a_broker_that_has_lost_them_leads_on_the_release()
    {
        await using SkepCluster c = await Brokers.StartAsync(3, program: Release.V0_3.Swarmd);
        (Daemon complete, Daemon other, Daemon incomplete) = (c.Daemons[0], c.Daemons[1], c.Daemons[2]);
        var report = new FaultReport(c, Topic);
        string[] written = [.. Enumerable.Range(0, 3_000).Select(static i => $"{i}".PadRight(1_000, 'x'))];
        await Brokers.OkAsync(c, "create", Topic, "--partitions", "1", "--replicas", "3", "--config", "segment.bytes=1048576");
        await OrderReplicasAsync(c, complete, other, incomplete);
        await Brokers.ProduceAsync(c, Topic, written);
        await LoseFirstSegmentAsync(c, incomplete);
        await report.IsHealthyAsync();
        foreach (Daemon upgraded in (Daemon[])[complete, other])
        {
            await RestartAsync(c, upgraded, Programs.Swarmd);
            await report.IsHealthyAsync();
        }

        // Only a manager of this build has words for the fault.
        while (await c.LeaderAsync() == incomplete)
        {
            await RestartAsync(c, incomplete, Release.V0_3.Swarmd);
        }
        await OrderReplicasAsync(c, incomplete, complete, other);
        await report.NamesActiveAsync(complete, Kind.LeaderLacksFirstRecords);
        Assert.InRange((await Brokers.ConsumeAsync(c, Topic)).Length, 1, written.Length - 1);

        await RestartAsync(c, incomplete, Programs.Swarmd);

        await report.IsHealthyAsync();
        await OrderReplicasAsync(c, incomplete, complete, other);
        Assert.Equal(written, await Brokers.ConsumeAsync(c, Topic));
    }

    private static async Task OrderReplicasAsync(SkepCluster c, params Daemon[] leaderFirst)
    {
        string leader = await Brokers.IdsOfAsync(c, leaderFirst[0]);
        await Brokers.OkAsync(c, "reassign", Topic, "--to", await Brokers.IdsOfAsync(c, leaderFirst));
        await Wait.Until(
            $"{leaderFirst[0].Name} leads",
            async () =>
            {
                await Brokers.CtlAsync(c, null, "elect", Topic);
                MetadataPartition partition = (await PartitionsAsync(c))[0];
                return $"{partition.LeaderId}" == leader;
            },
            c.LogsAsync);
    }

    // The release salvages the other segments, and takes the start of the second one for that of the log.
    private static async Task LoseFirstSegmentAsync(SkepCluster c, Daemon broker)
    {
        await broker.StopAsync();
        string directory = StoredRecords.DirectoryOf(broker);
        File.Delete(StoredRecords.Segments(directory)[0]);
        File.Delete(Path.Combine(directory, "partitions"));
        await c.ReturnAsync(broker, 3);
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
        await node.StopAsync();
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
        await Brokers.OkAsync(c, "elect", Topic);
        MetadataPartition[] partitions = await PartitionsAsync(c);
        return partitions.Where(static p => p.LeaderId >= 0 && p.IsrNodes.Length == 3).DistinctBy(static p => p.LeaderId).Count() == 3;
    }

    private static async Task<MetadataPartition[]> PartitionsAsync(SkepCluster c)
    {
        const short Version = 12;
        using WireClient client = await WireClient.ConnectAsync(Brokers.AddressOf(c.Manager));
        MetadataResponse metadata = await client.AskAsync<MetadataResponse>(
            Version, new MetadataRequest { Topics = [new MetadataTopicName { Name = Topic }] });
        return metadata.Topics[0].Partitions;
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
