using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.V1;
using static Skep.Streams.Tests.Cluster.Mirrors.SimulatedMirror;

namespace Skep.Streams.Tests.Cluster.Mirrors;

[Slow]
public sealed class A_mirror_whose_source
{
    [Fact]
    public void Is_unreachable_says_so_and_continues_later() => Run(static m =>
    {
        m.CopyTen();
        m.Source.IsDown = true;
        m.Orders.Write(1);
        m.Names("mirror_source_unreachable", "the source is unreachable");
        m.Names("mirror_stalled", "cannot copy orders-0");

        m.Source.IsDown = false;
        m.CatchUp();
        m.Cluster.Until("the faults are resolved", () => m.Cluster.Managers.Leader.Service.Findings().OfCluster().IsHealthy);
    });

    [Fact]
    public void Closes_connections_when_their_sessions_expire_reports_nothing() => Run(static m =>
    {
        m.Source.RequestsPerConnection = 5;

        m.CopyTen();
        m.Cluster.Scheduler.Run(30);

        Assert.DoesNotContain(m.Cluster.Log.Lines, static line => line.Contains("unreachable", StringComparison.Ordinal));
    });

    [Fact]
    public void Has_no_group_coordinator_says_so_and_is_not_promoted_until_it_has() => Run(static m =>
    {
        m.CopyTen();
        (m.Source.Offsets[("orders", 0)], m.Source.CoordinatorError) = (4, KafkaError.CoordinatorLoadInProgress);
        m.Names("mirror_groups_not_copied", "not all offsets of consumer groups are copied: group billing");
        Assert.Contains("group billing", Refusal(m.Promote));

        m.Source.CoordinatorError = 0;
        m.Promote();
        Assert.Equal(4, m.Offset()!.Offset);
    });

    [Fact]
    public void Deletes_records_ahead_of_it_names_them_and_continues() => Run(static m =>
    {
        m.CopyTen();
        m.Orders.Write(5);
        m.Orders.Write(5);
        m.Orders.Start = 17;
        m.Names("mirror_missed_records", "10 to 16 of orders-0");
        m.CatchUp();

        Assert.Equal(m.Orders.Committed(17), m.Read());
    });

    [Fact]
    public void Sends_a_corrupt_batch_does_not_copy_it() => Run(static m =>
    {
        m.CopyTen();
        m.Orders.Write(1);
        m.Orders.FlipBitOfLastBatch();
        m.Names("mirror_stalled", "offset 10 has a wrong checksum");

        Assert.Equal(10, m.Leader()!.End);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Is_truncated_stops_and_keeps_its_records(bool isRewritten, bool brokersRestart) => Run(m =>
    {
        m.CopyTen();
        (long, string)[] copied = m.Read();
        Array.ForEach(brokersRestart ? m.Cluster.Brokers : [], static b => b.Kill());
        m.Orders.Truncate(5);
        if (isRewritten)
        {
            m.Orders.Elect(m.Orders.Leader);
            m.Orders.Write(5);
            m.Orders.Write(5);
        }

        m.Cluster.Heal();
        m.Names("mirror_source_truncated", "offsets 5 to 9 of orders-0");
        m.Orders.Write(5);
        m.Orders.Write(5);

        Assert.Contains("truncated", Refusal(m.Promote));
        Assert.Equal("stopped", m.Status.Topics.Single().State);
        Assert.Equal(copied, m.Read());
    });

    [Fact]
    public void Recreates_a_topic_keeps_the_old_one_until_that_is_deleted() => Run(static m =>
    {
        m.CopyTen();
        m.Source.Topics.Remove("orders");
        m.Names("mirror_topic_missing", "the source has no topic orders");

        m.Source.Create("orders")[0].Write(10);
        m.Orders.Write(10);
        m.Source.Offsets[("orders", 0)] = 8;
        m.Names("mirror_topic_recreated", "orders was deleted and recreated");
        Assert.Contains("recreated", Refusal(m.Promote));
        Assert.Equal(10, m.Read().Length);
        Assert.Null(m.Offset());

        m.Cluster.Managers.Propose(new StreamsCommand { Delete = new() { Topic = Wire.Bytes(m.Copy.Id) } });
        m.CatchUp();
        Assert.Equal(m.Orders.Committed(0), m.Read());
    });
}
