using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Brokers;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class A_quota
{
    private const string Topic = "topic1";
    private const int Rate = 10_000, Count = 50;

    private static readonly string Value = new('x', 2_000);

    [Fact]
    public void Slows_a_producer_down_that_ignores_its_throttle_time() => WithQuota(ClientQuotas.ProducerRate, "client", cluster =>
    {
        (double seconds, int throttled) = Repeat(cluster, (client, _) => client.Produce(Topic, Batches.Of(Value))!.ThrottleTimeMs);

        Assert.InRange(seconds, 8.5, 11);
        Assert.InRange(throttled, Count - 6, Count);
    });

    [Fact]
    public void Slows_a_consumer_down_and_not_its_writes() => WithQuota(ClientQuotas.ConsumerRate, "client", cluster =>
    {
        Assert.Equal(0, Repeat(cluster, (client, _) => client.Produce(Topic, Batches.Of(Value))!.ThrottleTimeMs).Throttled);

        Assert.InRange(Repeat(cluster, (client, i) => client.Fetch(Topic, i, maxBytes: 1).ThrottleTimeMs).Seconds, 8.5, 11);
    });

    [Fact]
    public void Leaves_other_clients_alone() => WithQuota(ClientQuotas.ProducerRate, "another", cluster =>
        Assert.Equal(0, Repeat(cluster, (client, _) => client.Produce(Topic, Batches.Of(Value))!.ThrottleTimeMs).Throttled));

    [Theory]
    [InlineData("producer_byte_rate", 0)]
    [InlineData("producer_byte_rate", 1.5)]
    [InlineData("producer_byte_rate", double.NaN)]
    [InlineData("speed", 1000)]
    public void Is_refused_with_a_wrong_name_or_value(string name, double value) => SimulatedCluster.Run(seed: 0, brokers: 1, cluster =>
        Assert.Equal(KafkaError.InvalidRequest, Set(cluster, name, "client", value).ErrorCode));

    [Theory]
    [InlineData("ann", "app", 1)]
    [InlineData("ann", "other", 2)]
    [InlineData("bob", "app", 3)]
    [InlineData("bob", "other", 4)]
    public void That_is_most_specific_applies(string user, string clientId, double expected)
    {
        static ClientQuota Of(ClientQuota entity, double rate) => new(entity) { Rates = { [ClientQuotas.ProducerRate] = rate } };
        ClientQuotas quotas = ClientQuotas.None
            .With(Of(new() { User = "ann", ClientId = "app" }, 1))
            .With(Of(new() { User = "ann" }, 2))
            .With(Of(new() { ClientId = "app" }, 3))
            .With(Of(new() { ClientId = QuotaEntity.Default }, 4));

        Assert.Equal(expected, quotas.Find(ClientQuotas.ProducerRate, user, clientId)?.BytesPerSecond);
    }

    private static (double Seconds, int Throttled) Repeat(SimulatedCluster cluster, Func<SimulatedClient, int, int> send)
    {
        (SimulatedClient client, TimeSpan start) = (cluster.ClientOf(1), cluster.Scheduler.Now);
        int throttled = Enumerable.Range(0, Count).Count(i => send(client, i) > 0);
        return ((cluster.Scheduler.Now - start).TotalSeconds, throttled);
    }

    private static AlteredQuota Set(SimulatedCluster cluster, string name, string clientId, double value)
    {
        var change = new QuotaChange
        {
            Entity = [new() { EntityType = "client-id", EntityName = clientId }],
            Ops = [new() { Key = name, Value = value }],
        };
        return cluster.ClientOf(1).Ask<AlterClientQuotasResponse>(1, new AlterClientQuotasRequest { Entries = [change] })!.Entries[0];
    }

    private static void WithQuota(string name, string clientId, Action<SimulatedCluster> test) => SimulatedCluster.Run(0, 1, cluster =>
    {
        cluster.Create([1], ("segment.bytes", "1048576"));
        Assert.Equal(0, Set(cluster, name, clientId, Rate).ErrorCode);
        test(cluster);
    });
}
