using System.Buffers.Binary;
using CsCheck;

namespace Skep.Kafka.Tests;

public sealed class Compressed_batches
{
    public static TheoryData<KafkaCompression> Codecs =>
        [KafkaCompression.Gzip, KafkaCompression.Snappy, KafkaCompression.Lz4, KafkaCompression.Zstd];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Records_are_the_same_after_compression_and_decompression(KafkaCompression codec) =>
        Gen.Int[0, 300_000].ForAll(size =>
        {
            RecordBatchBuilder builder = WithValueOf(size);
            byte[] plain = builder.Build()[RecordBatch.HeaderBytes..];
            Assert.True(Decompress(Compressed(builder, codec), plain.Length).Span.SequenceEqual(plain));
        }, iter: 20);

    [Theory]
    [MemberData(nameof(Codecs))]
    public void One_byte_over_the_limit_is_refused(KafkaCompression codec)
    {
        RecordBatchBuilder builder = WithValueOf(200_000);
        int limit = builder.Build().Length - RecordBatch.HeaderBytes - 1;

        InvalidDataException refusal = Assert.Throws<InvalidDataException>(() => Decompress(Compressed(builder, codec), limit));

        Assert.Contains($"more than {limit} bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Corrupt_bytes_cause_no_other_exception_than_invalid_data(KafkaCompression codec)
    {
        byte[] sound = Compressed(WithValueOf(2_000), codec);
        Gen.Select(Gen.Int[RecordBatch.HeaderBytes, sound.Length - 1], Gen.Byte).ForAll((at, value) =>
        {
            byte[] batch = [.. sound];
            batch[at] = value;
            Assert.True(Record.Exception(() => Decompress(batch, 1 << 20)) is null or InvalidDataException);
        }, iter: 500);
    }

    [Fact]
    public void Snappy_is_read_in_the_blocks_of_Javas_client()
    {
        RecordBatchBuilder builder = WithValueOf(100);
        byte[] batch = builder.Build(
            (short)KafkaCompression.Snappy,
            records => [0x82, .. "SNAPPY\0"u8, 0, 0, 0, 1, 0, 0, 0, 1, .. Block(records[..50]), .. Block(records[50..])]);

        Assert.Equal(builder.Build()[RecordBatch.HeaderBytes..], Decompress(batch, 1_000).ToArray());

        static byte[] Block(byte[] part)
        {
            byte[] block = [0, 0, 0, 0, .. BatchCodec.Compress(KafkaCompression.Snappy, part)];
            BinaryPrimitives.WriteInt32BigEndian(block, block.Length - sizeof(int));
            return block;
        }
    }

    [Fact]
    public void An_unknown_codec_is_named() =>
        Assert.Contains("codec 6", Assert.Throws<InvalidDataException>(() => Decompress(WithValueOf(1).Build(6), 100)).Message);

    private static RecordBatchBuilder WithValueOf(int size)
    {
        var builder = new RecordBatchBuilder();
        builder.Add(1_000, null, Enumerable.Range(0, size).Select(i => (byte)(i * i / 97)).ToArray());
        return builder;
    }

    private static byte[] Compressed(RecordBatchBuilder builder, KafkaCompression codec) =>
        builder.Build((short)codec, records => BatchCodec.Compress(codec, records));

    private static ReadOnlyMemory<byte> Decompress(byte[] bytes, int maxBytes)
    {
        Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch));
        return BatchCodec.Decompress(batch, maxBytes);
    }
}
