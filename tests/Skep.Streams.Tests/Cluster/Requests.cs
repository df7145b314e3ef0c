using Skep.Kafka;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Single requests about partition 0 of a topic.</summary>
internal static class Requests
{
    public static ProduceResponse? Produce(this SimulatedClient client, string topic, byte[] batch, short acks = -1) =>
        client.Ask<ProduceResponse>(9, new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = 30_000,
            Topics = [new ProduceTopic { Name = topic, Partitions = [new ProducePartition { Records = batch }] }],
        });

    public static ProducedPartition Result(this ProduceResponse? response) => response!.Responses[0].Partitions[0];

    public static FetchResponse Fetch(this SimulatedClient client, string topic, long offset, int minBytes = 0, int maxBytes = 1 << 20) =>
        client.Ask<FetchResponse>(11, new FetchRequest
        {
            MinBytes = minBytes,
            MaxWaitMs = 3_000,
            MaxBytes = int.MaxValue,
            Topics = [new() { Name = topic, Partitions = [new() { FetchOffset = offset, CurrentLeaderEpoch = -1, MaxBytes = maxBytes }] }],
        })!;

    public static FetchedPartition Result(this FetchResponse response) => response.Responses[0].Partitions[0];

    public static void DeleteBefore(this SimulatedClient client, string topic, long offset)
    {
        var request =
            new DeleteRecordsRequest { TimeoutMs = 3_000, Topics = [new() { Name = topic, Partitions = [new() { Offset = offset }] }] };
        Assert.Equal(0, client.Ask<DeleteRecordsResponse>(1, request)!.Topics[0].Partitions[0].ErrorCode);
    }

    public static OffsetCommitRequest Commit(string group, string topic, long offset) => new()
    {
        GroupId = group,
        MemberId = "",
        Topics = [new CommitTopic { Name = topic, Partitions = [new CommitPartition { Offset = offset }] }],
    };

    public static short Commit(this SimulatedClient client, string group, string topic, long offset) =>
        client.Ask<OffsetCommitResponse>(8, Commit(group, topic, offset))!.Topics[0].Partitions[0].ErrorCode;

    public static long OffsetOf(this SimulatedClient client, string group, string topic) => client.Ask<OffsetFetchResponse>(
        7, new OffsetFetchRequest { GroupId = group, Topics = [new OffsetsTopic { Name = topic, Partitions = [0] }] })!
        .Topics[0].Partitions[0].Offset;
}
