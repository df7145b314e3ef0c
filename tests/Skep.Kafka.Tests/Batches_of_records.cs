using System.Text;

namespace Skep.Kafka.Tests;

/// <summary>Batches as they are made, given a place in the log, and refused.</summary>
public sealed class Batches_of_records
{
    [Fact]
    public void Hold_what_was_added_and_keep_their_checksum_when_they_get_a_place()
    {
        byte[] bytes = Make();
        RecordBatch.SetPlace(bytes, baseOffset: 1000, leaderEpoch: 7);

        Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch));
        Assert.True(batch.IsIntact);
        Assert.Equal((1000L, 1002L, 7, 3), (batch.BaseOffset, batch.LastOffset, batch.LeaderEpoch, batch.Count));
        Assert.Equal((-1L, (short)-1, -1), (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence));
        var records = new RecordReader(batch.Payload);
        for (int i = 0; i < 3; i++)
        {
            Assert.True(records.MoveNext());
            Assert.Equal((i, 10L * i), (records.Current.OffsetDelta, records.Current.TimestampDelta));
            Assert.Equal($"value {i}", Encoding.UTF8.GetString(records.Current.Value));
        }

        Assert.False(records.MoveNext());
    }

    [Fact]
    public void Are_incomplete_until_their_last_byte()
    {
        byte[] bytes = Make();
        for (int length = 0; length < bytes.Length; length++)
        {
            Assert.False(RecordBatch.TryRead(bytes.AsSpan(0, length), out _));
        }
    }

    [Fact]
    public void Show_every_changed_bit_behind_their_place()
    {
        byte[] bytes = Make();
        for (int at = 21; at < bytes.Length; at++)
        {
            bytes[at] ^= 1;
            Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch));
            Assert.False(batch.IsIntact);
            bytes[at] ^= 1;
        }
    }

    [Fact]
    public void Of_random_bytes_are_refused_with_a_reason()
    {
        foreach (int seed in Seeds.Take(2000))
        {
            byte[] bytes = new byte[new Random(seed).Next(200)];
            new Random(seed).NextBytes(bytes);
            Exception? error = Record.Exception(() =>
            {
                var records = new RecordReader(bytes);
                while (records.MoveNext())
                {
                }
            });
            Assert.True(error is null or KafkaFormatException, $"seed {seed}: {error}");
        }
    }

    private static byte[] Make()
    {
        var builder = new RecordBatchBuilder();
        for (int i = 0; i < 3; i++)
        {
            builder.Add(1_700_000_000_000 + (10 * i), key: null, Encoding.UTF8.GetBytes($"value {i}"));
        }

        return builder.Build();
    }
}
