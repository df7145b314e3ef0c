using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using K4os.Compression.LZ4.Streams;
using Snappier;
using ZstdSharp;

namespace Skep.Kafka;

/// <summary>Compresses and decompresses the records of a batch, with all of Kafka's codecs.</summary>
public static class BatchCodec
{
    private const int SnappyHeaderBytes = 16;
    private const int GzipReadBytes = 16 * 1024;

    // A context has 160 KB of tables. It keeps no window, as every batch is decompressed in one call.
    [ThreadStatic]
    private static Decompressor? _zstd;

    /// <summary>Returns a copy of the batch's records, uncompressed.</summary>
    /// <param name="batch">The batch, compressed or not.</param>
    /// <param name="maxBytes">The limit for the size of decompressed records.</param>
    /// <exception cref="InvalidDataException">The batch is corrupt, has an unknown codec, or exceeds the limit.</exception>
    public static ReadOnlyMemory<byte> Decompress(in RecordBatch batch, int maxBytes)
    {
        if (batch.Compression == KafkaCompression.None)
        {
            return batch.Payload.ToArray();
        }

        using var records = new RecordBuffer(maxBytes);
        Decompress(batch, records);
        return records.Written.ToArray();
    }

    /// <summary>Writes the batch's records, uncompressed, into an empty buffer.</summary>
    /// <exception cref="InvalidDataException">The batch is corrupt, has an unknown codec, or exceeds the buffer's limit.</exception>
    public static void Decompress(in RecordBatch batch, RecordBuffer into)
    {
        try
        {
            switch (batch.Compression)
            {
                case KafkaCompression.None:
                    into.Write(batch.Payload);
                    break;
                case KafkaCompression.Gzip:
                    DecompressGzip(batch.Payload, into);
                    break;
                case KafkaCompression.Snappy:
                    DecompressSnappy(batch.Payload, into);
                    break;
                case KafkaCompression.Lz4:
                    LZ4Frame.Decode(batch.Payload, into);
                    break;
                case KafkaCompression.Zstd:
                    DecompressZstd(batch.Payload, into);
                    break;
                default:
                    throw new InvalidDataException($"a batch is compressed with the unknown codec {(int)batch.Compression}");
            }
        }
        catch (Exception e) when (e is not (InvalidDataException or OutOfMemoryException))
        {
            // Each library has exceptions of its own for bad input.
            throw new InvalidDataException($"a batch compressed with {batch.Compression} is corrupt: {e.Message}", e);
        }
    }

    /// <summary>Compresses the records of a batch, in a form that Java's client and librdkafka read.</summary>
    public static byte[] Compress(KafkaCompression codec, byte[] records)
    {
        switch (codec)
        {
            case KafkaCompression.None:
                return records;
            case KafkaCompression.Gzip:
                return Through(output => new GZipStream(output, CompressionLevel.Optimal), records);
            case KafkaCompression.Snappy:
                return Snappy.CompressToArray(records);
            case KafkaCompression.Lz4:
                // Java's client refuses blocks that depend on each other.
                return Through(output => LZ4Stream.Encode(output, new LZ4EncoderSettings { ChainBlocks = false }), records);
            case KafkaCompression.Zstd:
                using (var compressor = new Compressor())
                {
                    return compressor.Wrap(records).ToArray();
                }
            default:
                throw new ArgumentOutOfRangeException(nameof(codec), codec, "Expected none, gzip, Snappy, LZ4 or Zstandard.");
        }
    }

    private static byte[] Through(Func<Stream, Stream> compressing, byte[] records)
    {
        using var output = new MemoryStream();
        using (Stream input = compressing(output))
        {
            input.Write(records);
        }

        return output.ToArray();
    }

    private static void DecompressGzip(ReadOnlySpan<byte> compressed, RecordBuffer into)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(compressed.Length);
        try
        {
            compressed.CopyTo(copy);
            using var gzip = new GZipStream(new MemoryStream(copy, 0, compressed.Length), CompressionMode.Decompress);
            for (int read; (read = gzip.Read(into.GetSpan(GzipReadBytes))) > 0;)
            {
                into.Advance(read);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    // Java's client sends length-prefixed blocks after a header; others send one block.
    private static void DecompressSnappy(ReadOnlySpan<byte> compressed, RecordBuffer into)
    {
        if (compressed.Length < SnappyHeaderBytes || compressed[0] != 0x82 || !compressed[1..7].SequenceEqual("SNAPPY"u8))
        {
            DecompressSnappyBlock(compressed, into);
            return;
        }

        for (compressed = compressed[SnappyHeaderBytes..]; !compressed.IsEmpty;)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(compressed);
            DecompressSnappyBlock(compressed.Slice(sizeof(int), length), into);
            compressed = compressed[(sizeof(int) + length)..];
        }
    }

    private static void DecompressSnappyBlock(ReadOnlySpan<byte> block, RecordBuffer into)
    {
        int length = Snappy.GetUncompressedLength(block);
        into.Advance((uint)length <= into.Room ? Snappy.Decompress(block, into.GetSpan(length)) : throw into.TooLarge());
    }

    private static void DecompressZstd(ReadOnlySpan<byte> compressed, RecordBuffer into)
    {
        // The size is an upper bound: a producer that streams does not state it.
        int size = (int)Math.Min(Decompressor.GetDecompressedSize(compressed), (ulong)into.Room);
        _zstd ??= new Decompressor();
        into.Advance(_zstd.TryUnwrap(compressed, into.GetSpan(size), out int written) ? written : throw into.TooLarge());
    }
}
