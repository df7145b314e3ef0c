using Skep.Kafka;
using Skep.Streams.Brokers;

namespace Skep.Streams.Tests.Brokers;

/// <summary>What consumers get, and how replicas come to have the same.</summary>
public sealed class Readers_of_a_partition
{
    private const long End = -1, First = -2;

    private readonly ReplicatedPartition _partition = new(3);

    [Fact]
    public void Get_committed_records_only()
    {
        _partition.Send(Batches.Of("a"));
        _partition.Settle();
        _partition.Send(Batches.Of("b"));
        _partition.Pass();
        _partition.Sync(1, 2);
        _partition.Pass();
        Assert.Equal(["a"], _partition.Read());
        Assert.Equal(1, _partition.Leader.FindOffset(End, -1).Offset);

        _partition.Sync(3);
        _partition.Pass();

        Assert.Equal(["a", "b"], _partition.Read());
        Assert.Equal(["b"], _partition.Read(1));
    }

    [Fact]
    public void Get_every_record_across_a_segment_boundary_and_so_does_a_follower_that_catches_up()
    {
        string[] written = [.. Enumerable.Range(101, 30).Select(static i => $"{i}")];
        _partition.Change(("segment.ms", "2000"));
        _partition.Miss(3);
        for (int i = 0; i < written.Length; i++)
        {
            _partition.Send(Batches.Of([written[i]], Batches.NowMs + (i < 3 ? 0 : 3000)));
            _partition.Settle();
        }

        Assert.Equal(written, (string[])[.. _partition.Read(0), .. _partition.Read(3)]);
        _partition.Return(3);
        _partition.Settle();
        Assert.Equal(_partition.Leader.SizeBytes, _partition[3].SizeBytes);
    }

    [Fact]
    public void Are_woken_when_there_is_more()
    {
        int woken = 0;
        _partition.Leader.MoreToRead += () => woken++;
        _partition.Send(Batches.Of("a"));
        Assert.Equal(0, woken);
        _partition.Settle();

        Assert.Equal(1, woken);
    }

    [Fact]
    public void Know_when_they_ask_for_what_is_not_there()
    {
        _partition.Send(Batches.Of("a", "b", "c"));
        _partition.Settle();
        _partition.Leader.Delete(2);

        Assert.Equal(KafkaError.OffsetOutOfRange, Read(1).Error);
        Assert.Equal(0, Read(3).Error);
        Assert.Equal(KafkaError.OffsetOutOfRange, Read(4).Error);
        Assert.Equal(2, _partition.Leader.FindOffset(First, -1).Offset);
    }

    [Fact]
    public void Know_when_they_are_of_another_epoch()
    {
        _partition.Miss(1);

        Assert.Equal(KafkaError.FencedLeaderEpoch, Read(0, _partition.State.LeaderEpoch - 1).Error);
        Assert.Equal(0, Read(0, _partition.State.LeaderEpoch).Error);
        Assert.Equal(KafkaError.UnknownLeaderEpoch, Read(0, _partition.State.LeaderEpoch + 1).Error);
        Assert.Equal(KafkaError.NotLeader, _partition[3].ReadCommitted(0, 100, -1, true).Error);
    }

    [Fact]
    public void Get_from_a_new_leader_at_once_what_they_could_read_before()
    {
        _partition.Send(Batches.Of("a"));
        _partition.Settle();
        _partition.Send(Batches.Of("b"));
        _partition.Settle();
        _partition.Miss(1);

        Assert.Equal("a", _partition.Read()[0]);
    }

    /// <summary>Otherwise a consumer that wants new records only would begin too early.</summary>
    [Fact]
    public void Do_not_get_an_end_from_a_new_leader_before_it_knows_what_is_committed()
    {
        _partition.Send(Batches.Of("a"));
        _partition.Pass();
        _partition.Sync(1, 2, 3);
        _partition.Miss(1);
        Assert.Equal(KafkaError.OffsetNotAvailable, _partition.Leader.FindOffset(End, -1).Error);
        Assert.Equal(0, _partition.Leader.FindOffset(First, -1).Error);

        _partition.Settle();

        Assert.Equal((0, 1L), (_partition.Leader.FindOffset(End, -1).Error, _partition.Leader.FindOffset(End, -1).Offset));
    }

    [Fact]
    public void Find_records_by_their_time()
    {
        _partition.Send(Batches.Of(["a"], 1000));
        _partition.Send(Batches.Of(["b", "c"], 2000));
        _partition.Settle();

        Assert.Equal((0, 0L, 1000L), Find(500));
        Assert.Equal((0, 1L, 2000L), Find(1001));
        Assert.Equal((0, -1L, -1L), Find(2001));
    }

    [Fact]
    public void Never_see_what_only_a_former_leader_had()
    {
        _partition.Truncate(1);
        _partition.Send(Batches.Of("lost"));
        _partition.Miss(1);
        _partition.Settle();
        _partition.Send(Batches.Of("kept"));
        _partition.Settle();
        _partition.Return(1);
        _partition.Settle();
        _partition.Wait(1);
        Assert.Equal([1, 2, 3], _partition.State.InSync.Order());

        _partition.Miss(2);
        _partition.Miss(3);
        _partition.Settle();

        Assert.Equal(1, _partition.State.Leader);
        Assert.Equal(1, _partition.Leader.End);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Find_all_replicas_in_sync_even_after_one_was_away_while_records_were_deleted(bool hadRecords)
    {
        if (!hadRecords)
        {
            _partition.Miss(3);
        }

        _partition.Send(Batches.Of("a"));
        _partition.Settle();
        _partition.Miss(3);
        _partition.Send(Batches.Of("b"));
        _partition.Send(Batches.Of("c"));
        _partition.Settle();
        _partition.Leader.Delete(2);

        _partition.Return(3);
        _partition.Settle();
        _partition.Send(Batches.Of("d"));
        _partition.Settle();
        _partition.Wait(1);

        Assert.Equal((2, 4), (_partition[3].Start, _partition[3].End));
        Assert.Equal([1, 2, 3], _partition.State.InSync.Order());
    }

    private (short Error, long Offset, long Time) Find(long time)
    {
        (short error, long offset, long timestamp, _) = _partition.Leader.FindOffset(time, -1);
        return (error, offset, timestamp);
    }

    private Records Read(long offset, int epoch = -1) => _partition.Leader.ReadCommitted(offset, 100, epoch, isFirst: true);
}
