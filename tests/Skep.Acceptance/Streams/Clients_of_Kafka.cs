namespace Skep.Acceptance.Streams;

/// <summary>
/// Clients that others wrote for Kafka, each with calls and versions of the protocol of its own. All are asked for the same, and must come
/// to the same.
/// </summary>
public abstract class Clients_of_Kafka(OneBroker broker) : IAsyncDisposable
{
    /// <summary>The codecs with which the client compresses.</summary>
    protected virtual string[] Codecs => ["none", "gzip", "snappy", "lz4", "zstd"];

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return new(broker.TellAsync());
    }

    [Fact]
    public async Task Records_come_back_as_they_were_sent_with_every_codec()
    {
        const string Records = """
            0: key, value trace=1
            1: -, without key
            2: deleted, -
            3: large, 900000 bytes

            """;
        Assert.Equal(string.Concat(Codecs.Select(static codec => $"{codec}\n{Records}")), await AskAsync("records", Codecs));
    }

    [Fact]
    public async Task Members_of_a_group_share_its_partitions_whoever_joins_and_leaves() => Assert.Equal(
        """
        one member: 4
        a second: 2 2
        a third: 1 1 2
        the first has left: 2 2

        """,
        await AskAsync("group"));

    [Fact]
    public async Task A_group_continues_where_it_has_committed() => Assert.Equal(
        "after 4 comes 5\ncommitted 5 of 0 to 10\n", await AskAsync("offsets"));

    [Fact]
    public async Task Reading_begins_at_a_time() => Assert.Equal(
        "the first since then is 4; after the last one: none\n", await AskAsync("by_time"));

    [Fact]
    public async Task Topics_are_created_described_changed_and_deleted() => Assert.Equal(
        """
        partitions: 3
        retention.ms: 3600000
        max.message.bytes: 2000000, retention.ms: 604800000
        deleted

        """,
        await AskAsync("topics"));

    [Fact]
    public async Task A_group_is_described() => Assert.Equal("Stable, consumer, 1 member\n", await AskAsync("described"));

    /// <summary>Has the client do something with a topic of its own, and returns what it says.</summary>
    protected async Task<string> AskAsync(string what, params string[] arguments) =>
        await RunAsync(await broker.AddressAsync(), what, [$"{what}-{GetType().Name}", .. arguments]);

    /// <param name="server">The broker's address.</param>
    /// <param name="what">What the client is to do.</param>
    /// <param name="arguments">The topic, and what else it is to know.</param>
    internal abstract Task<string> RunAsync(string server, string what, string[] arguments);
}

/// <summary>Clients that number their batches, and can delete groups and records.</summary>
public abstract class Clients_with_more_calls(OneBroker broker) : Clients_of_Kafka(broker)
{
    [Fact]
    public async Task Records_of_an_idempotent_producer_come_once_and_in_their_order() =>
        Assert.Equal("each once and in order\n", await AskAsync("order"));

    [Fact]
    public async Task Groups_and_old_records_are_deleted() =>
        Assert.Equal("groups: 1, then 0\nrecords: 7 to 10\n", await AskAsync("deletions"));
}

public sealed class Client_confluent_kafka_for_Python(OneBroker broker) : Clients_of_Kafka(broker)
{
    [Fact]
    public async Task Records_of_an_idempotent_producer_come_once_and_in_their_order() =>
        Assert.Equal("each once and in order\n", await AskAsync("order"));

    [Fact]
    public async Task Partitions_move_one_by_one_where_the_members_agree_on_it() => Assert.Equal(
        """
        one member: 4
        a second: 2 2
        a third: 1 1 2
        the first has left: 2 2

        """,
        await AskAsync("cooperative"));

    [Fact]
    public async Task A_static_member_that_starts_again_keeps_its_partitions() => Assert.Equal(
        """
        two members: 2 2
        one started again: 2 2
        the same partitions

        """,
        await AskAsync("static"));

    internal override Task<string> RunAsync(string server, string what, string[] arguments) =>
        KafkaScripts.ConfluentAsync([server, what, .. arguments]);
}

public sealed class Client_kafka_python(OneBroker broker) : Clients_of_Kafka(broker)
{
    protected override string[] Codecs => ["none", "gzip", "snappy", "lz4"];

    [Fact]
    public async Task A_group_is_deleted_with_its_offsets() => Assert.Equal(
        "at first: True, [(3, 'mine')]\ndeleted: False, []\n", await AskAsync("deleted_group"));

    internal override Task<string> RunAsync(string server, string what, string[] arguments) => KafkaScripts.PythonAsync(
        "kafka_python.py", "python3-kafka:/usr/lib/python3/dist-packages/kafka/protocol/produce.py", [server, what, .. arguments]);
}

public sealed class Client_kafkajs(OneBroker broker) : Clients_with_more_calls(broker)
{
    protected override string[] Codecs => ["none", "gzip"];

    internal override Task<string> RunAsync(string server, string what, string[] arguments) =>
        KafkaScripts.NodeAsync("kafkajs.mjs", [server, what, .. arguments]);
}

public sealed class Client_platformatic_kafka(OneBroker broker) : Clients_with_more_calls(broker)
{
    [Fact]
    public async Task A_static_member_that_starts_again_keeps_its_partitions() => Assert.Equal(
        """
        two members: 2 2
        one started again: 2 2
        the same partitions

        """,
        await AskAsync("static"));

    internal override Task<string> RunAsync(string server, string what, string[] arguments) =>
        KafkaScripts.NodeAsync("platformatic.mjs", [server, what, .. arguments]);
}
