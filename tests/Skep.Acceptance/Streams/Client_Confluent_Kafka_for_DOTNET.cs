using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Skep.Acceptance.Streams;

public sealed class Client_Confluent_Kafka_for_DOTNET(OneBroker broker) : Clients_with_more_calls(broker)
{
    private const int Count = 10;

    // Within the retention time, or the broker would delete the records.
    private static readonly long FirstMs = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private readonly StringBuilder _said = new();

    /// <summary>
    /// Debian lacks a library that the package's first build of librdkafka needs. The loader would fall back to whichever the machine has.
    /// </summary>
    [System.Runtime.CompilerServices.ModuleInitializer]
    internal static void UseItsOwnLibrary() => NativeLibrary.SetDllImportResolver(typeof(Library).Assembly, static (name, _, _) =>
    {
        string own = Path.Combine(
            AppContext.BaseDirectory, "runtimes", RuntimeInformation.RuntimeIdentifier, "native", "centos8-librdkafka.so");
        return name == "librdkafka" && NativeLibrary.TryLoad(own, out nint library) ? library : 0;
    });

    internal override async Task<string> RunAsync(string server, string what, string[] arguments)
    {
        string topic = arguments[0];
        var client = new ClientConfig { BootstrapServers = server };
        using IAdminClient admin = new AdminClientBuilder(client).Build();
        await (what switch
        {
            "records" => RecordsAsync(client, topic, arguments[1..]),
            "order" => OrderAsync(client, topic),
            "group" => GroupAsync(client, admin, topic),
            "offsets" => OffsetsAsync(client, topic),
            "by_time" => ByTimeAsync(client, topic),
            "topics" => TopicsAsync(admin, topic),
            "described" => DescribedAsync(client, admin, topic),
            "deletions" => DeletionsAsync(client, admin, topic),
            _ => throw new ArgumentException($"'{what}' is nothing that this client is asked for", nameof(what)),
        });
        return _said.ToString();
    }

    private async Task RecordsAsync(ClientConfig client, string topic, string[] codecs)
    {
        Message<string?, string?>[] records =
        [
            new() { Key = "key", Value = "value", Headers = [new Header("trace", "1"u8.ToArray())] },
            new() { Value = "without key" },
            new() { Key = "deleted" },
            new() { Key = "large", Value = new string('x', 900_000) },
        ];
        foreach (string codec in codecs)
        {
            _said.Append(codec).Append('\n');
            await ProduceAsync(client, $"{topic}-{codec}", records, Enum.Parse<CompressionType>(codec, ignoreCase: true));
            using IConsumer<string?, string?> reader = Consumer(client, topic);
            reader.Assign(new TopicPartitionOffset($"{topic}-{codec}", 0, Offset.Beginning));
            foreach (ConsumeResult<string?, string?> read in Read(reader, records.Length))
            {
                string headers = string.Join(' ', read.Message.Headers.Select(
                    static h => $"{h.Key}={Encoding.UTF8.GetString(h.GetValueBytes())}"));
                _said.Append($"{read.Offset.Value}: {Text(read.Message.Key)}, {Text(read.Message.Value)} {headers}".TrimEnd()).Append('\n');
            }
        }
    }

    private async Task OrderAsync(ClientConfig client, string topic)
    {
        const int Records = 5000;
        var numbered = new ProducerConfig(client) { EnableIdempotence = true, LingerMs = 1 };
        using (IProducer<Null, string> producer = new ProducerBuilder<Null, string>(numbered).Build())
        {
            await Task.WhenAll(Enumerable.Range(0, Records).Select(
                i => producer.ProduceAsync(topic, new Message<Null, string> { Value = $"{i}" })));
        }
        using IConsumer<string?, string?> reader = Consumer(client, topic);
        reader.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        bool isInOrder = Read(reader, Records).Select(static r => r.Message.Value).SequenceEqual(
            Enumerable.Range(0, Records).Select(static i => $"{i}"));
        _said.Append(isInOrder ? "each once and in order\n" : "other than sent\n");
    }

    private async Task GroupAsync(ClientConfig client, IAdminClient admin, string topic)
    {
        await admin.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = 4 }]);
        var members = new List<IConsumer<string?, string?>>();
        foreach (string what in (string[])["one member", "a second", "a third"])
        {
            members.Add(Consumer(client, topic));
            members[^1].Subscribe(topic);
            Share(what, members);
        }
        CloseFirst(members);
        Share("the first has left", members);
        CloseFirst(members);
        // A member that closes while another one's partitions come to it can hang in the client's own code.
        WaitForShares("the second has left", members);
        CloseFirst(members);
    }

    private static void CloseFirst(List<IConsumer<string?, string?>> members)
    {
        members[0].Close();
        members[0].Dispose();
        members.RemoveAt(0);
    }

    private async Task OffsetsAsync(ClientConfig client, string topic)
    {
        await ProduceAsync(client, topic, Numbers());
        using (IConsumer<string?, string?> first = Consumer(client, topic))
        {
            first.Subscribe(topic);
            ConsumeResult<string?, string?> fifth = Read(first, 5)[^1];
            first.Commit(fifth);
            _said.Append($"after {fifth.Message.Value} comes ");
            first.Close();
        }
        using IConsumer<string?, string?> second = Consumer(client, topic);
        second.Subscribe(topic);
        var partition = new TopicPartition(topic, 0);
        _said.Append(Read(second, 1)[0].Message.Value).Append('\n');
        WatermarkOffsets ends = second.QueryWatermarkOffsets(partition, Timeout);
        _said.Append($"committed {second.Committed([partition], Timeout)[0].Offset.Value} of {ends.Low.Value} to {ends.High.Value}\n");
        second.Close();
    }

    private async Task ByTimeAsync(ClientConfig client, string topic)
    {
        await ProduceAsync(client, topic, Numbers());
        using IConsumer<string?, string?> reader = Consumer(client, topic);
        TopicPartitionOffset At(long ms) => reader.OffsetsForTimes(
            [new TopicPartitionTimestamp(topic, 0, new Timestamp(ms, TimestampType.CreateTime))], Timeout)[0];
        reader.Assign(At(FirstMs + 3500));
        Offset after = At(FirstMs + 1_000_000).Offset;
        _said.Append(CultureInfo.InvariantCulture, $"the first since then is {Read(reader, 1)[0].Message.Value}; ")
            .Append($"after the last one: {(after == Offset.End ? "none" : $"{after}")}\n");
    }

    private async Task TopicsAsync(IAdminClient admin, string topic)
    {
        var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
        async Task<string> SettingAsync(string name) =>
            $"{name}: {(await admin.DescribeConfigsAsync([resource]))[0].Entries[name].Value}";
        await admin.CreateTopicsAsync(
            [new TopicSpecification { Name = topic, NumPartitions = 2, Configs = new() { ["retention.ms"] = "3600000" } }]);
        await admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = topic, IncreaseTo = 3 }]);
        DescribeTopicsResult described = await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic]));
        _said.Append($"partitions: {described.TopicDescriptions[0].Partitions.Count}\n{await SettingAsync("retention.ms")}\n");
        await admin.AlterConfigsAsync(
            new Dictionary<ConfigResource, List<ConfigEntry>> { [resource] = [new() { Name = "max.message.bytes", Value = "2000000" }] });
        _said.Append($"{await SettingAsync("max.message.bytes")}, {await SettingAsync("retention.ms")}\n");
        await admin.DeleteTopicsAsync([topic]);
        _said.Append(admin.GetMetadata(Timeout).Topics.Exists(t => t.Topic == topic) ? "still there\n" : "deleted\n");
    }

    private async Task DescribedAsync(ClientConfig client, IAdminClient admin, string topic)
    {
        await admin.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = 4 }]);
        using IConsumer<string?, string?> member = Consumer(client, topic);
        member.Subscribe(topic);
        while (member.Assignment.Count == 0)
        {
            member.Consume(TimeSpan.FromMilliseconds(50));
        }
        ConsumerGroupDescription group = (await admin.DescribeConsumerGroupsAsync([topic])).ConsumerGroupDescriptions[0];
        string type = (await admin.ListConsumerGroupsAsync()).Valid.Single(g => g.GroupId == topic).IsSimpleConsumerGroup ? "simple"
            : "consumer";
        _said.Append($"{group.State}, {type}, {group.Members.Count} member\n");
        member.Close();
    }

    private async Task DeletionsAsync(ClientConfig client, IAdminClient admin, string topic)
    {
        await ProduceAsync(client, topic, Numbers());
        var partition = new TopicPartition(topic, 0);
        using (IConsumer<string?, string?> member = Consumer(client, topic))
        {
            member.Subscribe(topic);
            member.Commit(Read(member, Count)[^1]);
            member.Close();
        }
        async Task<int> ListedAsync() => (await admin.ListConsumerGroupsAsync()).Valid.Count(g => g.GroupId == topic);
        int before = await ListedAsync();
        await admin.DeleteGroupsAsync([topic]);
        _said.Append($"groups: {before}, then {await ListedAsync()}\n");
        await admin.DeleteRecordsAsync([new TopicPartitionOffset(partition, 7)]);
        using IConsumer<string?, string?> reader = Consumer(client, topic);
        WatermarkOffsets ends = reader.QueryWatermarkOffsets(partition, Timeout);
        _said.Append($"records: {ends.Low.Value} to {ends.High.Value}\n");
    }

    private static Message<string?, string?>[] Numbers() => [.. Enumerable.Range(0, Count).Select(static i => new Message<string?, string?>
    {
        Value = $"{i}",
        Timestamp = new Timestamp(FirstMs + (1000 * i), TimestampType.CreateTime),
    })];

    private static async Task ProduceAsync(
        ClientConfig client, string topic, Message<string?, string?>[] records, CompressionType codec = CompressionType.None)
    {
        using IProducer<string?, string?> producer = new ProducerBuilder<string?, string?>(new ProducerConfig(client)
        {
            CompressionType = codec,
        }).SetKeySerializer(new Utf8()).SetValueSerializer(new Utf8()).Build();
        await Task.WhenAll(records.Select(r => producer.ProduceAsync(topic, r)));
    }

    private static IConsumer<string?, string?> Consumer(ClientConfig client, string group) =>
        new ConsumerBuilder<string?, string?>(new ConsumerConfig(client)
        {
            GroupId = group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            SessionTimeoutMs = 6000,
            HeartbeatIntervalMs = 200,
            FetchWaitMaxMs = 100,
        }).SetKeyDeserializer(new Utf8()).SetValueDeserializer(new Utf8()).Build();

    private static List<ConsumeResult<string?, string?>> Read(IConsumer<string?, string?> reader, int count)
    {
        var read = new List<ConsumeResult<string?, string?>>();
        while (read.Count < count)
        {
            read.Add(reader.Consume(Timeout) ?? throw new TimeoutException($"{read.Count} of {count} records came in {Timeout}"));
        }
        return read;
    }

    // Waits until the partitions are shared evenly.
    private void Share(string what, List<IConsumer<string?, string?>> members) =>
        _said.Append($"{what}: {string.Join(' ', WaitForShares(what, members))}\n");

    private static int[] WaitForShares(string what, List<IConsumer<string?, string?>> members)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            members.ForEach(static m => m.Consume(TimeSpan.FromMilliseconds(50)));
            int[] had = [.. members.Select(static m => m.Assignment.Count).Order()];
            if (had.Sum() == 4 && had[^1] - had[0] <= 1)
            {
                return had;
            }
            Assert.True(
                TimeProvider.System.GetElapsedTime(start) < Timeout, $"{what}: the members have {string.Join(' ', had)} of 4 partitions");
        }
    }

    private static string Text(string? part) => part is null ? "-" : part.Length < 1000 ? part : $"{part.Length} bytes";

    // The client's own serializers know no null.
    private sealed class Utf8 : ISerializer<string?>, IDeserializer<string?>
    {
        public byte[]? Serialize(string? data, SerializationContext context) => data is null ? null : Encoding.UTF8.GetBytes(data);

        public string? Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
            isNull ? null : Encoding.UTF8.GetString(data);
    }
}
