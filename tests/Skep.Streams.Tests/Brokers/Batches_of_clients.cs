using System.Buffers.Binary;
using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;

namespace Skep.Streams.Tests.Brokers;

/// <summary>What a broker checks before it takes records.</summary>
public sealed class Batches_of_clients
{
    private const short Transactional = 16, Control = 32, BrokerTimes = 8;

    public static TheoryData<KafkaCompression> Codecs => [.. Enum.GetValues<KafkaCompression>()];

    [Fact]
    public void Are_taken_when_nothing_is_wrong()
    {
        Assert.Equal(0, Check(Batches.Of("a", "b")));
        Assert.Equal(0, Check(Batches.Numbered(7, 0, 0, "a")));
    }

    [Fact]
    public void Come_one_by_one_and_whole()
    {
        byte[] batch = Batches.Of("a");

        Assert.Equal(KafkaError.InvalidRecord, Check([]));
        Assert.Equal(KafkaError.InvalidRecord, Check([.. batch, .. batch]));
        Assert.Equal(KafkaError.InvalidRecord, Check(batch[..^1]));
        Assert.Equal(KafkaError.InvalidRecord, Check([.. batch, 0]));
    }

    [Theory]
    [InlineData(0, KafkaError.InvalidRecord)]
    [InlineData(1, KafkaError.InvalidRecord)]
    [InlineData(3, KafkaError.CorruptMessage)]
    public void Are_of_format_2(byte format, short error) => Assert.Equal(error, Check(Changed(b => b[16] = format)));

    [Theory]
    [InlineData(48)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    public void Have_a_possible_length(int length) =>
        Assert.Equal(KafkaError.CorruptMessage, Check(Changed(b => BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(8), length))));

    [Fact]
    public void Use_zstd_only_if_the_client_is_new_enough()
    {
        byte[] batch = WithTimes(KafkaCompression.Zstd, Batches.NowMs);

        Assert.Equal(KafkaError.UnsupportedCompression, Check(batch, version: 6));
        Assert.Equal(0, Check(batch, version: 7));
    }

    [Fact]
    public void Begin_with_offset_0() => Assert.Equal(KafkaError.InvalidRecord, Check(Changed(static b => b[7] = 1)));

    [Fact]
    public void Are_as_large_as_the_topic_allows()
    {
        byte[] batch = Batches.Of("a");

        Assert.Equal(0, Check(batch, Of("max.message.bytes", $"{batch.Length}")));
        Assert.Equal(KafkaError.MessageTooLarge, Check(batch, Of("max.message.bytes", $"{batch.Length - 1}")));
    }

    [Fact]
    public void Arrive_as_they_were_sent()
    {
        byte[] batch = Batches.Of("a");
        batch[^2] ^= 1;

        Assert.Equal(KafkaError.CorruptMessage, Check(batch));
    }

    [Theory]
    [InlineData(0, -1)]
    [InlineData(3, 2)]
    [InlineData(1, 0)]
    [InlineData(2, 5)]
    [InlineData(-2, -3)]
    public void Have_as_many_records_as_they_say(int count, int lastDelta) => Assert.Equal(KafkaError.InvalidRecord, Check(Changed(b =>
    {
        BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(23), lastDelta);
        BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(57), count);
    })));

    [Fact]
    public void Have_records_that_can_be_read() =>
        Assert.Equal(KafkaError.InvalidRecord, Check(Changed(static b => b.AsSpan(61).Fill(0xff))));

    [Fact]
    public void Are_no_control_batches_and_have_a_sequence_if_they_are_numbered()
    {
        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Of(["a"], Batches.NowMs, Control)));
        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Numbered(7, 0, -1, "a")));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(7)]
    public void Use_a_codec_that_there_is(short codec) => Assert.Equal(KafkaError.Unknown, Check(Batches.Of(["a"], Batches.NowMs, codec)));

    [Fact]
    public void Have_times_near_the_brokers_clock()
    {
        const long Hour = 3_600_000;
        TopicSettings day = Of("message.timestamp.before.max.ms", $"{24 * Hour}");

        Assert.Equal(0, Check(Batches.Of(["a"], Batches.NowMs + Hour)));
        Assert.Equal(KafkaError.InvalidTimestamp, Check(Batches.Of(["a"], Batches.NowMs + Hour + 1)));
        Assert.Equal(0, Check(Batches.Of(["a"], 0)));
        Assert.Equal(0, Check(Batches.Of(["a"], Batches.NowMs - (24 * Hour)), day));
        Assert.Equal(KafkaError.InvalidTimestamp, Check(Batches.Of(["a"], Batches.NowMs - (24 * Hour) - 1), day));
        Assert.Equal(KafkaError.InvalidTimestamp, Check(Batches.Of(["a"], long.MaxValue)));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Get_the_latest_time_of_their_records_whatever_the_header_says(KafkaCompression codec)
    {
        const long OfSarama = -1;
        foreach (long stated in (long[])[OfSarama, 0, Batches.NowMs - 5, long.MaxValue])
        {
            byte[] bytes = WithTimes(codec, Batches.NowMs - 5, Batches.NowMs, Batches.NowMs - 9);
            RecordBatch.SetMaxTimestamp(bytes, stated);

            Assert.Equal(0, Check(bytes));

            Assert.Equal(WithTimes(codec, Batches.NowMs - 5, Batches.NowMs, Batches.NowMs - 9), bytes);
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Have_the_time_of_each_record_checked(KafkaCompression codec)
    {
        TopicSettings minute = Of("message.timestamp.before.max.ms", "60000");
        byte[] hidden = WithTimes(codec, Batches.NowMs, Batches.NowMs + 3_600_001);
        RecordBatch.SetMaxTimestamp(hidden, Batches.NowMs);

        Assert.Equal(KafkaError.InvalidTimestamp, Check(hidden));
        Assert.Equal(KafkaError.InvalidTimestamp, Check(WithTimes(codec, Batches.NowMs, Batches.NowMs - 60_001), minute));
        Assert.Equal(KafkaError.InvalidTimestamp, Check(WithTimes(codec, long.MinValue), minute));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void May_have_records_without_a_time(KafkaCompression codec)
    {
        TopicSettings minute = Of("message.timestamp.before.max.ms", "60000");
        byte[] without = WithTimes(codec, -1, -1);

        Assert.Equal(0, Check(without, minute));
        Assert.Equal(WithTimes(codec, -1, -1), without);
        Assert.Equal(0, Check(WithTimes(codec, -1, Batches.NowMs), minute));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Are_counted_and_read_also_when_they_are_compressed(KafkaCompression codec)
    {
        byte[] Two() => WithTimes(codec, Batches.NowMs, Batches.NowMs);

        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Changed(Two(), static b => (b[26], b[60]) = (2, 3))));
        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Changed(Two(), static b => (b[26], b[60]) = (0, 1))));
        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Changed(Two(), static b => b.AsSpan(RecordBatch.HeaderBytes).Fill(0x55))));
    }

    [Fact]
    public void Do_not_expand_without_a_limit()
    {
        // Zstandard's frames can follow each other.
        byte[] mebibyte = BatchCodec.Compress(KafkaCompression.Zstd, new byte[1 << 20]);
        var builder = new RecordBatchBuilder();
        builder.Add(Batches.NowMs, null, null);
        byte[] batch = builder.Build(
            (short)KafkaCompression.Zstd,
            _ => [.. Enumerable.Repeat(mebibyte, (BatchCheck.MaxDecompressedBytes >> 20) + 1).SelectMany(static frame => frame)]);

        Assert.Equal(KafkaError.MessageTooLarge, Check(batch));
    }

    [Fact]
    public void Are_checked_without_allocation_when_they_are_not_compressed()
    {
        byte[] batch = Batches.Of("a", "b");
        Assert.Equal(0, Check(batch));

        long before = GC.GetAllocatedBytesForCurrentThread();
        BatchCheck.Check(batch, 11, TopicSettings.Default, Batches.NowMs);

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [Fact]
    public void May_have_any_time_where_the_brokers_counts() =>
        Assert.Equal(0, Check(Batches.Of(["a"], long.MaxValue), Of("message.timestamp.type", "LogAppendTime")));

    [Fact]
    public void Leave_the_brokers_times_to_the_broker() =>
        Assert.Equal(KafkaError.InvalidTimestamp, Check(Batches.Of(["a"], Batches.NowMs, BrokerTimes)));

    [Fact]
    public void Need_a_producer_to_be_in_a_transaction() =>
        Assert.Equal(KafkaError.InvalidRecord, Check(Batches.Of(["a"], Batches.NowMs, Transactional)));

    [Fact]
    public void Are_refused_for_the_first_thing_that_is_wrong()
    {
        byte[] batch = Batches.Of(["a"], long.MaxValue, Transactional);
        Assert.Equal(KafkaError.InvalidTimestamp, Check(batch));
        batch[^2] ^= 1;
        Assert.Equal(KafkaError.CorruptMessage, Check(batch));
        Assert.Equal(KafkaError.MessageTooLarge, Check(batch, Of("max.message.bytes", "0")));
        batch[7] = 1;
        Assert.Equal(KafkaError.InvalidRecord, Check(batch, Of("max.message.bytes", "0")));
    }

    private static byte[] WithTimes(KafkaCompression codec, params long[] times)
    {
        var builder = new RecordBatchBuilder();
        Array.ForEach(times, time => builder.Add(time, null, "value"u8.ToArray()));
        return builder.Build((short)codec, records => BatchCodec.Compress(codec, records));
    }

    private static byte[] Changed(Action<byte[]> change) => Batches.Changed(Batches.Of("a", "b"), change);

    private static short Check(byte[] records, TopicSettings? settings = null, short version = 11)
    {
        (short error, string? message) = BatchCheck.Check(records, version, settings ?? TopicSettings.Default, Batches.NowMs);
        Assert.Equal(error == 0, message is null);
        return error;
    }

    private static TopicSettings Of(string name, string value) =>
        new(ImmutableSortedDictionary<string, string>.Empty.Add(name, value));
}
