using System.Buffers.Binary;

namespace Skep.Kafka.Client.Tests;

public sealed class CommittedBatchesTests
{
    private const short Plain = 0, Data = 16, Marker = 48;

    [Fact]
    public void An_aborted_transaction_hides_its_producers_batches_from_its_first_offset_to_its_marker()
    {
        byte[] log = Log((1, Data), (1, Marker), (1, Data), (2, Data), (-1, Plain), (1, Data), (1, Marker), (1, Data), (3, Data));

        Assert.Equal([1, 0, 0, 1, 1, 0, 0, 1, 0], Counts(log, (3, 108), (1, 102)));
    }

    [Fact]
    public void A_transaction_may_begin_before_the_fetch_and_be_followed_by_another_aborted_one() =>
        Assert.Equal([0, 0, 0, 0, 1], Counts(Log((1, Data), (1, Marker), (1, Data), (1, Marker), (1, Data)), (1, 7), (1, 102)));

    [Fact]
    public void An_incomplete_last_batch_is_left_to_the_next_fetch() =>
        Assert.Equal([1, 0], Counts(Log((1, Data), (1, Marker), (1, Data))[..^1]));

    [Fact]
    public void Batches_after_a_message_in_an_old_format_are_not_passed_on_unfiltered()
    {
        byte[] old = new byte[34];
        (old[11], old[16]) = (22, 1);

        Assert.Equal(old, CommittedBatches.Of(new FetchedPartition { Records = (byte[])[.. old, .. Log((1, Data))] }).ToArray());
    }

    // One record in each batch, from offset 100 on.
    private static byte[] Log(params (long Producer, short Attributes)[] batches) => [.. batches.SelectMany(static (b, i) =>
    {
        var builder = new RecordBatchBuilder();
        builder.Add(0, null, new byte[1]);
        byte[] batch = builder.Build(b.Attributes);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), b.Producer);
        RecordBatch.SetMaxTimestamp(batch, 0);
        RecordBatch.SetPlace(batch, 100 + i, 0);
        return batch;
    })];

    private static List<int> Counts(byte[] log, params (long Id, long First)[] aborted)
    {
        ReadOnlySpan<byte> left = CommittedBatches.Of(new FetchedPartition
        {
            Records = log,
            AbortedTransactions = [.. aborted.Select(static a => new AbortedTransaction { ProducerId = a.Id, FirstOffset = a.First })],
        }).Span;
        var counts = new List<int>();
        for (; RecordBatch.TryRead(left, out RecordBatch batch); left = left[batch.Bytes.Length..])
        {
            Assert.Equal((true, 100L + counts.Count), (batch.IsIntact, batch.LastOffset));
            counts.Add(batch.Count);
        }
        return counts;
    }
}
