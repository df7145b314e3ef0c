using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Monitoring;

public sealed class Measurements_of_streams
{
    private static readonly Guid Orders = ManagersAtWork.Id(1);

    private readonly ManagersAtWork _managers = new();
    private readonly Dictionary<int, HighWatermarks[]> _reports = [];

    public Measurements_of_streams()
    {
        _managers.StartBrokers(2);
        _managers.Create("orders", 1, [1, 2], [2, 1]);
    }

    [Fact]
    public void Lag_is_the_sum_over_partitions_by_their_leaders_reports_and_unknown_while_one_is_missing()
    {
        Report(broker: 1, (0, 100));
        Assert.Empty(Lags(10, 20));

        Report(broker: 2, (0, 500), (1, 25));
        Assert.Equal([("billing", "orders", 95)], Lags(10, 20));

        // A commit can be newer than the report.
        Assert.Equal([("billing", "orders", 5)], Lags(120, 20));

        _managers.Delete(1);
        Assert.Empty(Lags(10, 20));
    }

    [Fact]
    public void Traffic_counts_the_records_of_all_batches_without_allocating_and_ends_with_its_topic()
    {
        var builder = new RecordBatchBuilder();
        builder.Add(0, null, "a"u8.ToArray());
        builder.Add(0, null, "b"u8.ToArray());
        byte[] batch = builder.Build();
        byte[] two = [.. batch, .. batch];
        var traffic = new BrokerTraffic(() => _managers.State);
        traffic.Of(Orders).Produced(batch);

        long before = GC.GetAllocatedBytesForCurrentThread();
        traffic.Of(Orders).Produced(batch);
        traffic.Of(Orders).Fetched(two);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        (string name, TopicTraffic counts) = Assert.Single(traffic.Topics());
        Assert.Equal(
            ("orders", 4, two.Length, 4, two.Length), (name, counts.RecordsIn, counts.BytesIn, counts.RecordsOut, counts.BytesOut));
        _managers.Delete(1);
        Assert.Empty(traffic.Topics());
    }

    private void Report(int broker, params (int Index, long Offset)[] ends) => _reports[broker] =
    [
        new()
        {
            Topic = Wire.Bytes(Orders),
            Indexes = { ends.Select(static e => e.Index) },
            Offsets = { ends.Select(static e => e.Offset) },
        },
    ];

    private (string, string, long)[] Lags(params long[] committed)
    {
        var offsets = committed.Index().ToImmutableDictionary(
            static c => new PartitionId(Orders, c.Index), static c => new CommittedOffset { Offset = c.Item });
        var groups = new Dictionary<string, StoredGroup> { ["billing"] = new(null, offsets) };
        return [.. ConsumerLag.Of(_managers.State, groups, broker => _reports.GetValueOrDefault(broker, []))];
    }
}
