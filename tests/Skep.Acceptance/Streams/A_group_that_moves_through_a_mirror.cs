using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>librdkafka's consumer moves from a cluster with TLS, logins and ACLs to a second one.</summary>
public sealed class A_group_that_moves_through_a_mirror(BrokerWithUsers source) : IClassFixture<BrokerWithUsers>
{
    [Fact]
    public async Task Reads_each_record_once()
    {
        await using SkepCluster target = await Brokers.StartAsync(managers: 1);
        string[] records = ["apples", .. Enumerable.Range(1, 299).Select(static i => $"order {i}")];
        _ = (await source.StreamsAsync("admin", null, "config", "orders", "retention.ms=123456789")).Ok;
        _ = (await source.StreamsAsync("writer", string.Join('\n', records[1..100]), "produce", "orders")).Ok;
        await Wait.Until(
            "a wrong password is rejected", async () => (await CreateAsync(target, "wrong")).Errors.Contains("rejected the login"));
        _ = (await CreateAsync(target, "admin" + BrokerWithUsers.Password)).Ok;
        _ = (await source.StreamsAsync("writer", string.Join('\n', records[100..200]), "produce", "orders")).Ok;
        List<(long, string)> read = Consume(130, new ConsumerConfig
        {
            BootstrapServers = source.Address,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SslCaLocation = source.AuthorityFile,
            SaslMechanism = SaslMechanism.ScramSha512,
            SaslUsername = "reader",
            SaslPassword = "reader" + BrokerWithUsers.Password,
        });

        await AssertReadOnlyAsync(target);
        Assert.Contains("123456789", await Brokers.OkAsync(target, "config", "orders"));
        Assert.DoesNotContain(
            BrokerWithUsers.Password, await target.OkAsync("streams", "mirror", "ls", "--format", "json") + await target.LogsAsync());
        await Wait.Until(
            "the mirror is promoted",
            async () => (await target.CtlWithInputAsync(null, "streams", "mirror", "promote")).Exit == 0,
            target.LogsAsync);
        await Brokers.ProduceAsync(target, "orders", records[200..]);
        read.AddRange(Consume(170, new ConsumerConfig { BootstrapServers = Brokers.AllOf(target) }));

        Assert.Equal(records.Select(static (value, offset) => ((long)offset, value)), read);
    }

    private static async Task AssertReadOnlyAsync(SkepCluster target)
    {
        Assert.Contains("read-only until its mirror is promoted", await Brokers.OkAsync(target, "why", "orders"));
        Assert.Contains(
            "change retention.ms in the source", (await Brokers.CtlAsync(target, null, "config", "orders", "retention.ms=1")).Errors);
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = Brokers.AllOf(target), MessageSendMaxRetries = 0 }).Build();
        ProduceException<Null, string> refused = await Assert.ThrowsAsync<ProduceException<Null, string>>(
            () => producer.ProduceAsync("orders", new Message<Null, string> { Value = "too early" }));
        Assert.Equal(ErrorCode.NotEnoughReplicas, refused.Error.Code);
    }

    private static List<(long, string)> Consume(int count, ConsumerConfig config)
    {
        (config.GroupId, config.AutoOffsetReset, config.EnableAutoCommit) = ("billing", AutoOffsetReset.Earliest, false);
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build();
        consumer.Subscribe("orders");
        var read = new List<(long, string)>();
        while (read.Count < count && consumer.Consume(TimeSpan.FromSeconds(60)) is { } record)
        {
            read.Add((record.Offset.Value, record.Message.Value));
        }

        consumer.Commit();
        consumer.Close();
        return read;
    }

    private Task<Said> CreateAsync(SkepCluster target, string password) => target.CtlWithInputAsync(
        password,
        "streams", "mirror", "create", "--from", source.Address, "--tls-ca", source.AuthorityFile,
        "--user", "admin", "--password-file", "-");
}
