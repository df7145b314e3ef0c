using System.Globalization;
using System.Net.Sockets;
using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>What does not follow the protocol, sent to a broker that others use at the same time.</summary>
public sealed class Broken_requests(OneBroker broker)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static TheoryData<string, string> Frames => new()
    {
        { "another protocol", "474554202f20485454502f312e310d0a0d0a" },
        { "a length below zero", "ffffffff" },
        { "a frame above the limit", "7fffffff0003000c" },
        { "a call that is not served", "00000010001c0003000000010001780000000000" },
        { "a version that is not served", "0000000d000003e7000000010001780000" },
        { "more topics than the frame can have", "0000000f0003000100000001000178" + "3b9aca00" },
    };

    [Theory]
    [MemberData(nameof(Frames))]
    public async Task Cost_their_sender_the_connection_and_nobody_else(string what, string frame)
    {
        string address = await broker.AddressAsync();
        using WireClient other = await WireClient.ConnectAsync(address);
        await AskAsync(other);
        string[] parts = address.Split(':');
        using var client = new TcpClient();
        await client.ConnectAsync(parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture), TestContext.Current.CancellationToken);
        await client.GetStream().WriteAsync(Convert.FromHexString(frame), TestContext.Current.CancellationToken);

        Assert.Equal((what, 0), (what, await ReadAsync(client)));
        await AskAsync(other);
    }

    [Fact]
    public async Task With_a_batch_that_was_changed_on_its_way_are_refused()
    {
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());
        await client.AskAsync<MetadataResponse>(
            12, new MetadataRequest { Topics = [new MetadataTopicName { Name = "broken" }], AllowAutoTopicCreation = true });
        var builder = new RecordBatchBuilder();
        builder.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, "value"u8.ToArray());
        byte[] batch = builder.Build();
        batch[^1] ^= 1;
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 10_000,
            Topics = [new ProduceTopic { Name = "broken", Partitions = [new ProducePartition { Index = 0, Records = batch }] }],
        };

        ProduceResponse answer = await client.AskAsync<ProduceResponse>(9, request);

        Assert.Equal(KafkaError.CorruptMessage, answer.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task For_a_partition_below_zero_get_a_response()
    {
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());
        await client.AskAsync<MetadataResponse>(
            12, new MetadataRequest { Topics = [new MetadataTopicName { Name = "below" }], AllowAutoTopicCreation = true });

        FetchResponse answer = await client.AskAsync<FetchResponse>(11, new FetchRequest
        {
            Topics = [new FetchTopic { Name = "below", Partitions = [new FetchPartition { Index = -1, MaxBytes = 100 }] }],
        });

        Assert.Equal(KafkaError.UnknownTopicOrPartition, answer.Responses[0].Partitions[0].ErrorCode);
    }

    private static Task AskAsync(WireClient client) => client.AskAsync<MetadataResponse>(12, new MetadataRequest { Topics = [] });

    // How much comes before the broker closes the connection.
    private static async Task<int> ReadAsync(TcpClient client)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(Timeout);
        try
        {
            return await client.GetStream().ReadAsync(new byte[100], timeout.Token);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
