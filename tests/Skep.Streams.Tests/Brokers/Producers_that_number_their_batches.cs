using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Brokers;

/// <summary>How a batch that is sent twice is stored once.</summary>
public sealed class Producers_that_number_their_batches
{
    private ProducerTable _table = new();
    private long _end;

    [Fact]
    public void Send_one_batch_after_the_other()
    {
        Assert.Equal(SequenceResult.Next, Send(0, 0, "a", "b"));
        Assert.Equal(SequenceResult.Next, Send(0, 2, "c"));
        Assert.Equal(SequenceResult.OutOfOrder, Send(0, 4, "e"));
        Assert.Equal(SequenceResult.Next, Send(0, 3, "d"));
    }

    [Fact]
    public void Are_told_where_a_repeated_batch_is()
    {
        for (int i = 0; i < 8; i++)
        {
            Send(0, i, "a");
        }

        for (int i = 3; i < 8; i++)
        {
            Assert.Equal((SequenceResult.Repeated, i), Check(0, i, "a"));
        }

        Assert.Equal(SequenceResult.OutOfOrder, Check(0, 0, "a").Result);
        Assert.Equal(SequenceResult.OutOfOrder, Check(0, 7, "a", "b").Result);
    }

    [Fact]
    public void Begin_again_at_0_behind_the_largest_number()
    {
        Send(0, int.MaxValue - 1, "a", "b");
        Assert.Equal(SequenceResult.Next, Send(0, 0, "c"));
        Assert.Equal((SequenceResult.Repeated, 0), Check(0, int.MaxValue - 1, "a", "b"));

        _table = new ProducerTable();
        Send(0, int.MaxValue, "a", "b", "c");
        Assert.Equal(SequenceResult.Next, Send(0, 2, "d"));
    }

    [Fact]
    public void Begin_each_life_at_0_and_end_the_former_one()
    {
        Send(0, 0, "a");

        Assert.Equal(SequenceResult.OutOfOrder, Send(1, 1, "b"));
        Assert.Equal(SequenceResult.Next, Send(1, 0, "b"));
        Assert.Equal(SequenceResult.OldEpoch, Send(0, 1, "c"));
    }

    [Fact]
    public void May_begin_anywhere_if_they_are_unknown() => Assert.Equal(SequenceResult.Next, Send(3, 17, "a"));

    [Fact]
    public void Are_not_known_by_batches_without_a_number()
    {
        RecordBatch.TryRead(Batches.Of("a"), out RecordBatch batch);
        _table.Add(batch, batch.MaxTimestamp);

        Assert.Equal(SequenceResult.Next, _table.Check(batch, out _));
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void Resend_what_was_truncated()
    {
        for (int i = 0; i < 5; i++)
        {
            Send(0, i, "a");
        }

        _table.Truncate(2);

        Assert.Equal(SequenceResult.OutOfOrder, Check(0, 3, "a").Result);
        Assert.Equal(SequenceResult.Next, Check(0, 2, "a").Result);
        Assert.Equal((SequenceResult.Repeated, 1), Check(0, 1, "a"));
        _table.Truncate(0);
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void Are_forgotten_when_they_write_nothing_for_long()
    {
        Send(0, 0, "a");

        _table.Expire(Batches.NowMs, new TransactionIndex());
        Assert.Equal(1, _table.Count);
        _table.Expire(Batches.NowMs + 1, new TransactionIndex());
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void Are_known_again_after_a_restart()
    {
        Send(0, 0, "a");
        Send(0, 1, "b");
        var writer = new KafkaWriter();
        _table.Write(writer);
        var reader = new KafkaReader(writer.Written);
        _table = ProducerTable.Read(ref reader);

        Assert.Equal((SequenceResult.Repeated, 1), Check(0, 1, "b"));
        Assert.Equal(SequenceResult.Next, Send(0, 2, "c"));
    }

    private (SequenceResult Result, long Offset) Check(short epoch, int sequence, params string[] values)
    {
        RecordBatch.TryRead(Batches.Numbered(7, epoch, sequence, values), out RecordBatch batch);
        return (_table.Check(batch, out long offset), offset);
    }

    private SequenceResult Send(short epoch, int sequence, params string[] values)
    {
        byte[] bytes = Batches.Numbered(7, epoch, sequence, values);
        RecordBatch.SetPlace(bytes, _end, 1);
        RecordBatch.TryRead(bytes, out RecordBatch batch);
        SequenceResult result = _table.Check(batch, out _);
        if (result == SequenceResult.Next)
        {
            _table.Add(batch, batch.MaxTimestamp);
            _end += values.Length;
        }

        return result;
    }
}
