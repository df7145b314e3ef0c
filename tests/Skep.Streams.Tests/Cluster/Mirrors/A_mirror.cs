using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Tests.Brokers;
using Skep.V1;
using static Skep.Streams.Tests.Cluster.Mirrors.SimulatedMirror;

namespace Skep.Streams.Tests.Cluster.Mirrors;

[Slow]
public sealed class A_mirror
{
    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public void Starts_where_the_source_does_within_a_batch_or_at_its_end(int deleted) => Run(m =>
    {
        const long Far = 5_000_000_000;
        m.Orders.Write(5, gap: Far);
        m.Orders.Start = Far + deleted;
        m.Create();
        m.CatchUp();

        Assert.Equal(m.Orders.Committed(Far + deleted), m.Read());
        Assert.DoesNotContain(m.Cluster.Log.Lines, static l => l.Contains("before they were copied"));
    });

    [Fact]
    public void Follows_new_topics_partitions_and_settings_but_keeps_syncing() => Run(static m =>
    {
        m.Create(["orders", "shop-*"]);
        m.Source.Create("other");
        m.Source.Create("shop-carts");
        m.Source.Topics["orders"].Logs.Add(new SourceLog());
        m.Source.Topics["orders"].Logs[1].Write(3);
        m.Source.Settings["retention.ms"] = "86400000";
        m.CatchUp();

        Assert.Equal(["orders", "shop-carts"], m.Metadata.Names.Keys);
        Assert.Equal((3, TimeSpan.FromDays(1), false), (m.Read(1).Length, m.Copy.Settings.Retention, m.Copy.Settings.Log.IsLazy));
    });

    [Fact]
    public void Is_not_created_for_a_topic_that_exists_here_or_not_there() => Run(static m =>
    {
        m.Cluster.Create([1]);
        m.Source.Create("topic1");

        Assert.Contains("already has a topic of that name", Refusal(() => m.Create()));
        Assert.Contains("the source has no topic odrers", Refusal(() => m.Create(["odrers"])));
        Assert.Contains("invalid topic", Refusal(() => m.Create(["a*b"])));
        Assert.Empty(m.Metadata.Mirrors.ByName);
    });

    [Fact]
    public void Takes_a_new_password_shows_none_and_is_in_snapshots() => Run(static m =>
    {
        m.CopyTen();
        MirrorStatus status = m.Create(password: "hunter3", replaces: true);
        m.Cluster.Scheduler.Run(3);
        m.Orders.Write(1);
        m.CatchUp();
        StreamsMetadata restored = StreamsMetadata.Empty.With(new StreamsRecords { Records = { m.Metadata.ToRecords() } });

        Assert.DoesNotContain("hunter", status + string.Concat(m.Cluster.Log.Lines));
        Assert.Equal("hunter3", restored.Mirrors.ByName["old"].Spec.Source.Password);
        Assert.NotNull(restored.Mirrors.WriteRefusal(m.Copy));
    });

    [Fact]
    public void Follows_a_rewound_group_unless_that_has_committed_here() => Run(static m =>
    {
        m.CopyTen();
        foreach (long offset in (long[])[7, 3])
        {
            m.Source.Offsets[("orders", 0)] = offset;
            m.Cluster.Until("the offset is copied", () => m.Offset()?.Offset == offset);
        }

        var commit = new OffsetCommitRequest
        {
            GroupId = SimulatedSource.Group,
            MemberId = "",
            Topics = [new CommitTopic { Name = "orders", Partitions = [new CommitPartition { Offset = 9 }] }],
        };
        m.AtManager(() => m.Cluster.Managers.Leader.Service.Groups.CommitAsync(commit, version: 8));
        m.Promote();

        Assert.Equal(9, m.Offset()!.Offset);
    });

    // A cluster's backup from before a promotion has the mirror, and the brokers have the records that were written since.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Neither_continues_nor_deletes_records_that_clients_have_written(bool isIdempotent) => Run(m =>
    {
        m.CopyTen();
        byte[] batch = isIdempotent ? Batches.Numbered(7, 0, 0, "local") : Batches.Of("local");
        m.Cluster[m.Copy.Partitions[0].Leader].Process.Run(() =>
        {
            using var outgoing = Outgoing.Defer();
            m.Leader()!.Append(batch, acks: -1, TimeSpan.MaxValue, new Write());
        });
        m.Cluster.Scheduler.Run(3);

        m.Orders.Write(5);
        m.Orders.Write(5);
        m.Orders.Start = 15;
        m.Names("mirror_stalled", "clients have written to the copy");

        Assert.Equal((0L, 11L), (m.Leader()!.Start, m.Leader()!.End));
    });

    [Fact]
    public void Resumes_its_copy_of_a_source_without_leader_epochs() => Run(static m =>
    {
        m.Orders.OmitEpochs();
        m.CopyTen();

        m.Cluster[m.Copy.Partitions[0].Leader].Kill();
        m.Cluster.Heal();
        m.Orders.Write(5);

        m.CatchUp();
        Assert.Equal(m.Orders.Committed(0), m.Read());
    });

    [Fact]
    public void Is_promoted_only_when_the_source_is_unused_and_copied() => Run(static m =>
    {
        m.CopyTen();
        m.Cluster.Scheduler.After(TimeSpan.FromSeconds(1), null, () => m.Orders.Write(1));
        Assert.Contains("orders-0 is still being written", Refusal(m.Promote));

        m.Orders.Write(2, transaction: 2);
        Assert.Contains("open transaction at offset 11", Refusal(m.Promote));

        m.Source.HoldsFetches = true;
        m.Orders.EndTransaction(2, commits: false);
        Assert.Contains("ends at offset 11, and the source at 14", Refusal(m.Promote));

        (m.Source.HoldsFetches, m.Source.GroupHasMembers, m.Source.Offsets[("orders", 0)]) = (false, true, 4);
        Assert.Contains("group billing is still consuming", Refusal(m.Promote));

        m.Source.Offsets[("orders", 0)] = 14;
        m.Promote();
        Assert.Equal((14L, 14L, 11), (m.Offset()!.Offset, m.Leader()!.End, m.Read().Length));
        Assert.Null(m.Metadata.Mirrors.WriteRefusal(m.Copy));
    });

    [Fact]
    public void Is_not_promoted_while_a_consumer_commits_without_being_a_member() => Run(static m =>
    {
        m.CopyTen();
        m.Source.Offsets[("orders", 0)] = 2;
        m.Cluster.Scheduler.After(TimeSpan.FromSeconds(2), null, () => m.Source.Offsets[("orders", 0)] = 4);
        Assert.Contains("group billing is still consuming", Refusal(m.Promote));

        m.Promote();
        Assert.Equal(4, m.Offset()!.Offset);
    });

    [Fact]
    public void Is_not_promoted_while_a_group_needs_records_that_only_the_copy_has_deleted() => Run(static m =>
    {
        m.CopyTen();
        m.Source.Offsets[("orders", 0)] = 4;
        m.Source.Settings["retention.ms"] = "1000";
        m.Cluster.Until("retention deletes the records here", () => m.Leader()!.Start == 10, seconds: 60);
        m.Cluster.Scheduler.Run(6);
        Assert.Contains("group billing would skip offsets 4 to 9 of orders-0", Refusal(m.Promote));

        m.Orders.Start = 10;
        m.Promote();
        Assert.Equal(10, m.Offset()!.Offset);
    });

    [Fact]
    public void Names_a_new_topic_whose_name_is_taken_here() => Run(static m =>
    {
        m.CopyTen();
        m.Cluster.Create([1]);
        m.Source.Create("topic1");

        m.Names("mirror_topic_not_copied", "topic1 cannot be mirrored: this cluster already has a topic of that name", "topic1");
        Assert.Contains("topic1 cannot be mirrored", Refusal(m.Promote));
    });

    [Fact]
    public void Is_forced_without_the_source_by_a_new_leader_that_knows_the_last_lag() => Run(static m =>
    {
        m.CopyTen();
        m.Source.HoldsFetches = true;
        m.Orders.Write(7);
        m.Source.Offsets[("orders", 0)] = 15;
        m.Cluster.Scheduler.Run(40);
        m.Source.IsDown = true;
        m.Cluster.Managers.Leader.Process.Freeze();
        m.Cluster.Scheduler.Run(15);

        Assert.Contains("use --force", Refusal(m.Promote));
        Assert.Equal(7, m.Force().Topics.Single().Lag);
        Assert.Equal(10, m.Offset()!.Offset);
    });

    [Fact]
    public void Appends_nothing_that_arrives_after_its_promotion() => Run(seeds: 4, test: static m =>
    {
        m.CopyTen();
        m.Source.HoldsFetches = true;
        m.Orders.Write(7);
        m.Force();
        m.Cluster.Until("the brokers know", () => m.Cluster.Brokers.All(static b => b.Broker!.Metadata.Mirrors.ByName.IsEmpty));
        m.Source.HoldsFetches = false;
        m.Cluster.Scheduler.Run(3);

        Assert.Equal(10, m.Leader()!.End);
    });

    [Fact]
    public void Deletes_its_topics_only_on_request() => Run(static m =>
    {
        m.CopyTen();
        Assert.Contains("--delete-topics", Refusal(() => m.Remove(deletesTopics: false)));

        m.Remove(deletesTopics: true);
        m.Cluster.Scheduler.Run(10);
        Assert.Empty(m.Metadata.Topics);
        Assert.Empty(m.Metadata.Mirrors.ToRecords());
    });
}
