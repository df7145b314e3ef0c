using System.Net;

namespace Skep.Kafka.Client.Tests;

public sealed class A_Kafka_client
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Skips_a_bootstrap_server_that_serves_no_requests()
    {
        using ScriptedBroker broken = Broken(), working = new(new ScriptedPartition());
        using KafkaClient client = Connect(broken, working);

        Assert.Single((await client.TopicAsync("orders", Ct)).Partitions);
    }

    [Fact]
    public async Task Reports_the_first_failure_if_no_server_is_reachable()
    {
        using ScriptedBroker first = Broken(), second = Broken();
        using KafkaClient client = Connect(first, second);

        KafkaException e = await Assert.ThrowsAsync<KafkaException>(() => client.TopicAsync("orders", Ct));
        Assert.StartsWith("no broker is reachable: the broker closed the connection", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reconnects_after_a_broken_connection()
    {
        using ScriptedBroker broker = Broken();
        using KafkaClient client = Connect(broker);

        await Assert.ThrowsAsync<IOException>(() => client.TopicAsync("orders", Ct));
        broker.OnRequest = static _ => { };
        Assert.Equal("orders", (await client.TopicAsync("orders", Ct)).Name);
    }

    [Fact]
    public async Task Does_not_mistake_a_partition_with_a_new_leader_for_an_empty_one()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a", "b"), new ScriptedPartition("c") { OldWatermark = 0 });
        using KafkaClient client = Connect(broker);

        FoundOffsets ends = await client.Offsets.QueryOnceAsync(await client.TopicAsync("orders", Ct), OffsetLookup.End, Ct);
        Assert.Equal(new Dictionary<int, long> { [0] = 2 }, ends.Known);
        Assert.StartsWith("orders, partition 1: ", Assert.Throws<KafkaException>(ends.All).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reaches_the_end_of_a_partition_whose_last_records_were_compacted_away()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a", "b", "c") { CompactedFrom = 1 });
        using KafkaClient client = Connect(broker);
        FoundOffsets ends = await client.StableOffsets.FindAsync(await client.TopicAsync("orders", Ct), OffsetLookup.End, Ct);

        FetchedPartition read = await RecordFetch.ReadEachAsync(client, ends.Topic, new() { [0] = 1 }, ends, Ct).SingleAsync(Ct);

        Assert.True(RecordBatch.TryRead(read.Records!.Value.Span, out RecordBatch batch));
        Assert.Equal((0, 2L), (batch.Count, batch.LastOffset));
    }

    [Fact]
    public async Task Writes_to_the_next_leader_if_it_cannot_connect_to_the_one_that_it_knows()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition());
        broker.Responses[ApiKeys.Produce] = static () => new ProduceResponse { Responses = [new() { Partitions = [new()] }] };
        using KafkaClient client = Connect(broker);
        var outdated = new MetadataTopic { Name = "orders", Partitions = [new() { LeaderId = 2 }] };

        MetadataTopic latest = await RecordWriter.SendAsync(client, outdated, new() { [0] = [] }, Ct);

        Assert.Equal(1, Assert.Single(latest.Partitions).LeaderId);
    }

    [Fact]
    public async Task Writes_only_on_a_connection_that_has_responded()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition());
        broker.Responses[ApiKeys.Produce] = static () => new ProduceResponse { Responses = [new() { Partitions = [new()] }] };
        using KafkaClient client = Connect(broker);
        MetadataTopic topic = await client.TopicAsync("orders", Ct);
        List<short> requests = [];
        broker.OnRequest = key =>
        {
            requests.Add(key);
            if (requests.Count == 2)
            {
                throw new IOException("closes the first connection to the leader, as a relay to a lost broker does");
            }
        };

        await RecordWriter.SendAsync(client, topic, new() { [0] = [] }, Ct);

        Assert.Single(requests, static key => key == ApiKeys.Produce);
        Assert.Equal(ApiKeys.Produce, requests[^1]);
    }

    [Fact]
    public async Task Does_not_repeat_a_write_that_the_leader_may_have_stored()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition());
        int writes = 0;
        broker.Responses[ApiKeys.Produce] = () => throw new IOException($"closes the connection after write {++writes}");
        using KafkaClient client = Connect(broker);
        MetadataTopic topic = await client.TopicAsync("orders", Ct);

        await Assert.ThrowsAsync<IOException>(() => RecordWriter.SendAsync(client, topic, new() { [0] = [] }, Ct));

        Assert.Equal(1, writes);
    }

    // The hashes of murmur2 in Kafka's Java client.
    [Theory]
    [InlineData("21", -973932308)]
    [InlineData("abc", 479470107)]
    [InlineData("foobar", -790332482)]
    [InlineData("a-little-bit-long-string", -985981536)]
    public void Partitions_keys_like_the_Java_client(string key, int hash) =>
        Assert.Equal((hash & int.MaxValue) % 1000, Partitioner.Of(System.Text.Encoding.UTF8.GetBytes(key), 1000));

    private static ScriptedBroker Broken() => new() { OnRequest = static _ => throw new IOException("closes the connection") };

    private static KafkaClient Connect(params ScriptedBroker[] brokers)
    {
        var options = new KafkaClientOptions(
            "test", [.. brokers.Select(static b => new DnsEndPoint("127.0.0.1", IPEndPoint.Parse(b.Address).Port))]);
        return new KafkaClient(_ => Task.FromResult(options), TimeProvider.System);
    }
}
