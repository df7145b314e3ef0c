using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Groups;

/// <summary>Committed offsets are deleted when no member has used them for offsets.retention.minutes.</summary>
public sealed class Offsets_that_expire
{
    private const long MinuteMs = 60_000, WeekMs = 7 * 24 * 60 * MinuteMs;

    private readonly ManagersAtWork _managers = new();
    private readonly GroupAtWork _group = new();

    public Offsets_that_expire()
    {
        _managers.StartBrokers(1);
        _managers.Create("a", 1, [1]);
        _managers.Create("b", 2, [1]);
    }

    [Fact]
    public void A_group_with_members_loses_only_the_old_offsets_of_topics_that_it_no_longer_reads()
    {
        _group.Begin(members: 2);

        Assert.Empty(Expired(WeekMs));
        DeletedOffsets deleted = Assert.Single(Expired(WeekMs + 2)).DeleteOffsets;
        Assert.Equal(("orders", ManagersAtWork.Id(2), 0), (deleted.Group, Wire.Id(deleted.Topic), Assert.Single(deleted.Indexes)));
    }

    [Fact]
    public void A_group_that_rebalances_keeps_all()
    {
        _group.Begin(members: 1);
        _group.Enter();

        Assert.Empty(Expired(WeekMs + 2));
    }

    [Fact]
    public void A_group_whose_members_are_not_consumers_keeps_all()
    {
        Reply<Kafka.JoinGroupResponse> worker = _group.Join(instance: "one", type: "connect");
        _group.Wait(1);
        _group.Share(worker.Value.MemberId);

        Assert.Empty(Expired(WeekMs + 2));
    }

    [Fact]
    public void An_empty_group_is_deleted_after_the_time_that_the_cluster_has_set()
    {
        _group.Leave(_group.Begin(members: 1)[0]);
        Assert.Empty(Expired(MinuteMs + 2));

        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.Second });
        _managers.Do(new StreamsCommand { Defaults = new ChangeSettings { Set = { ["offsets.retention.minutes"] = "1" } } });

        Assert.Empty(Expired(MinuteMs));
        Assert.Equal("orders", Assert.Single(Expired(MinuteMs + 2)).Delete);
    }

    // The group has committed offsets of both topics at the time 1, and its members subscribe to the first.
    private GroupCommand[] Expired(long nowMs) => OffsetExpiry.Of(
        new StoredGroup(_group.Stored, StoredGroup.New.Offsets.AddRange([Offset(1), Offset(2)])), _group.Group, _managers.State, nowMs);

    private static KeyValuePair<PartitionId, CommittedOffset> Offset(byte topic) => new(
        new PartitionId(ManagersAtWork.Id(topic), 0), new CommittedOffset { Topic = Wire.Bytes(ManagersAtWork.Id(topic)), TimeMs = 1 });
}
