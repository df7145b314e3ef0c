using System.Collections.Concurrent;
using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

public sealed class A_group_of_librdkafka_with_the_consumer_protocol
{
    private const int Partitions = 6;

    [Fact]
    public async Task Reads_every_record_while_members_come_and_go_and_the_leader_is_killed()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", "orders", "--partitions", $"{Partitions}");
        await using var traffic = new SteadyTraffic(
            Brokers.AllOf(c), Enumerable.Range(0, Partitions).Select(static p => new TopicPartition("orders", p)));
        var group = new Observed();
        await using Member first = new(c, group), second = new(c, group);
        Task ReadsAsync(int each) => Wait.Until(
            $"each member has {each} partitions",
            () => Task.FromResult(group.Owners.Count == Partitions && group.Owners.Values.CountBy(static m => m).All(o => o.Value == each)),
            async () => $"{group.Owners.Count} owned, {group.Shared.Count} shared\n{await Brokers.OkAsync(c, "why", "billing")}");

        await ReadsAsync(3);
        await using (new Member(c, group))
        {
            await ReadsAsync(2);
            await (await c.LeaderAsync()).KillAsync();
        }
        await ReadsAsync(3);

        Assert.Empty(await traffic.EndAsync());
        await Wait.Until("all records are read", () => group.Records.Count == Partitions * traffic.Written);
        Assert.Empty(group.Shared);
        Assert.Contains("has 2 members", await Brokers.OkAsync(c, "why", "billing"), StringComparison.Ordinal);
    }

    private sealed class Observed
    {
        public ConcurrentDictionary<TopicPartition, Member> Owners { get; } = [];

        public ConcurrentDictionary<TopicPartitionOffset, bool> Records { get; } = [];

        /// <summary>The partitions that were assigned while another member had them.</summary>
        public ConcurrentQueue<TopicPartition> Shared { get; } = [];
    }

    private sealed class Member : IAsyncDisposable
    {
        private readonly Task _reading;
        private volatile bool _isLeaving;

        public Member(SkepCluster cluster, Observed group)
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = Brokers.AllOf(cluster),
                GroupId = "billing",
                GroupProtocol = GroupProtocol.Consumer,
                AutoOffsetReset = AutoOffsetReset.Earliest,
            };
            void Release(IConsumer<Ignore, string> _, List<TopicPartitionOffset> partitions) =>
                partitions.ForEach(p => group.Owners.TryRemove(KeyValuePair.Create(p.TopicPartition, this)));
            ConsumerBuilder<Ignore, string> builder = new ConsumerBuilder<Ignore, string>(config)
                .SetPartitionsAssignedHandler((_, added) => added.FindAll(p => !group.Owners.TryAdd(p, this)).ForEach(group.Shared.Enqueue))
                .SetPartitionsRevokedHandler(Release)
                .SetPartitionsLostHandler(Release);
            _reading = Task.Factory.StartNew(() => Read(builder, group), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        public async ValueTask DisposeAsync()
        {
            _isLeaving = true;
            await _reading;
        }

        private void Read(ConsumerBuilder<Ignore, string> builder, Observed group)
        {
            using IConsumer<Ignore, string> consumer = builder.Build();
            consumer.Subscribe("^ord.*");
            while (!_isLeaving)
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(20)) is { } record)
                {
                    group.Records[record.TopicPartitionOffset] = true;
                }
            }
            consumer.Close();
        }
    }
}
