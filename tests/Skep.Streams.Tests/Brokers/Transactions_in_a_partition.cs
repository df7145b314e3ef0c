using Skep.Kafka;
using Skep.Linux;
using Skep.Simulation;
using Skep.Streams.Brokers;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Brokers;

public sealed class Transactions_in_a_partition
{
    private const long Producer = 7;

    private readonly ReplicatedPartition _partition = new(3);

    private Replica Leader => _partition.Leader;

    [Fact]
    public void Hold_consumers_back_until_their_marker_is_committed()
    {
        Send(0, Leader.BeginVerification(Producer, 0));
        Write marker = End(1, isCommit: false);
        Assert.True(marker.Waits);
        Assert.Equal(0, Leader.FindOffset(-1, -1, isStableOnly: true).Offset);
        Assert.Equal(0, Leader.ReadCommitted(0, 1000, -1, true, isStableOnly: true).Length);

        _partition.Settle();

        Assert.Equal(2, Leader.LastStableOffset);
        Assert.Equal([new AbortedRange(Producer, 0, 1)], Leader.ReadCommitted(0, 1000, -1, true, isStableOnly: true).Aborted!);
    }

    [Fact]
    public void Need_a_verification_that_no_marker_has_passed()
    {
        Assert.Equal(KafkaError.InvalidTxnState, Send(0, guard: null).Error);
        VerificationGuard? guard = Leader.BeginVerification(Producer, 0);

        End(1, isCommit: false);

        Assert.Equal(KafkaError.InvalidTxnState, Send(0, guard).Error);
    }

    [Fact]
    public void Need_no_verification_after_their_announcement()
    {
        Leader.Announce("a", number: 1, Producer, 0);

        Assert.Equal(0, Send(0, Leader.TakeAnnounced("a", Producer, 0)).Error);
    }

    [Theory]
    [InlineData("b", 0)]
    [InlineData("a", 1)]
    public void Are_announced_for_one_id_and_one_epoch(string id, short epoch)
    {
        Leader.Announce("a", number: 1, Producer, 0);

        Assert.Null(Leader.TakeAnnounced(id, Producer, epoch));
    }

    [Fact]
    public void Are_not_reopened_by_an_announcement_before_or_after_their_marker()
    {
        Leader.Announce("a", number: 1, Producer, 0);
        End(1, isCommit: false);
        Assert.Null(Leader.TakeAnnounced("a", Producer, 0));

        Leader.Announce("a", number: 1, Producer, 0);
        Assert.Null(Leader.TakeAnnounced("a", Producer, 0));

        End(2, isCommit: false, epoch: 1);
        Leader.Announce("a", number: 3, Producer, 0);
        Assert.Null(Leader.TakeAnnounced("a", Producer, 0));
    }

    [Fact]
    public void Are_not_ended_by_the_marker_of_an_earlier_one()
    {
        End(1, isCommit: true);
        Send(0, Leader.BeginVerification(Producer, 0));
        _partition.Miss(1);

        Write late = End(1, isCommit: true);
        _partition.Settle();

        Assert.Equal((false, 0), (late.Waits, (int)late.Error));
        Assert.Equal(1, Assert.Single(Leader.ListOpenTransactions()).TransactionStart);
    }

    [Fact]
    public void Are_open_again_in_the_former_epoch_when_a_fencing_marker_is_truncated()
    {
        Send(0, Leader.BeginVerification(Producer, 0));
        _partition.Truncate(1);
        End(1, isCommit: false, epoch: 1);
        Assert.Equal(KafkaError.InvalidProducerEpoch, Send(1, guard: null).Error);

        _partition.Miss(1);
        _partition.Return(1);
        _partition.Settle();

        Assert.Equal(Assert.Single(Leader.ListOpenTransactions()), Assert.Single(_partition[1].ListOpenTransactions()));
    }

    [Fact]
    public void Acknowledge_a_repeated_marker_once_the_first_is_committed()
    {
        End(1, isCommit: true);
        Assert.True(End(1, isCommit: true).Waits);
        _partition.Settle();
        Assert.True(_partition.Send(Batches.Of("later")).Waits);

        Write repeated = End(1, isCommit: true);

        Assert.Equal((false, 0), (repeated.Waits, (int)repeated.Error));
    }

    [Fact]
    public void Get_a_marker_again_that_is_corrupt()
    {
        Send(0, Leader.BeginVerification(Producer, 0));
        End(1, isCommit: true);
        _partition.Sync(1);
        _partition.CorruptLastBatch(1);

        End(1, isCommit: true);

        Assert.Equal(3, Leader.End);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Get_a_lost_marker_again_unless_it_would_end_the_next_one(bool hasBegunNext)
    {
        Send(0, Leader.BeginVerification(Producer, 0));
        End(1, isCommit: true);
        _partition.Settle();
        _partition.CorruptLastBatch(1);
        if (hasBegunNext)
        {
            Assert.Equal(0, Send(1, Leader.BeginVerification(Producer, 0)).Error);
        }

        PartitionLog log = _partition.LogOf(1);
        Assert.Null(log.Find(1, verifies: true));
        log.SetMissing(1, 2, MissingState.Lost, retryAt: default);
        log.Transactions.MarkStale(0);
        Leader.RebuildTransactions();
        Assert.Single(log.Transactions.Open);

        End(1, isCommit: true);

        Assert.Equal(hasBegunNext, log.Transactions.Open.ContainsKey(Producer));
    }

    [Fact]
    public void Change_the_format_of_the_data_directory_at_once()
    {
        var disk = new SectorDisk();
        using DataDirectory directory = Storage.TestDirectories.Open(disk);
        byte[] batch = new TransactionMarker(Producer, 0, IsCommit: false, 1, 1).ToBatch(Batches.NowMs), version = new byte[2];
        RecordBatch.SetPlace(batch, 0, 0);

        directory.Get(Leader.Id).Append(batch);
        directory.Journal.WriteRound();
        directory.Journal.EndFile();
        directory.Journal.WriteRound();
        directory.CheckpointIfDue();

        using IDiskFile list = disk.OpenIfExists(DataRecovery.PartitionsFile)!;
        list.Read(0, version);
        Assert.Equal(2, BitConverter.ToInt16(version));
    }

    private Write Send(int sequence, VerificationGuard? guard)
    {
        byte[] batch = KeyedRecord.Batch([(1, 1)], Batches.NowMs, isTransactional: true);
        RecordBatch.SetProducer(batch, Producer, 0, sequence);
        var write = new Write();
        Leader.Append(batch, -1, TimeSpan.MaxValue, write, guard: guard);
        _partition.Settle();
        return write;
    }

    private Write End(long number, bool isCommit, short epoch = 0)
    {
        var write = new Write();
        Leader.AppendMarker(new TransactionMarker(Producer, epoch, isCommit, 1, number), TimeSpan.MaxValue, write);
        return write;
    }
}
