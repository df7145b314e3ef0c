using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Kafka;

/// <summary>How the records of a batch are compressed.</summary>
public enum KafkaCompression
{
    /// <summary>Not at all.</summary>
    None,

    Gzip,

    Snappy,

    /// <summary>With LZ4's frame format.</summary>
    Lz4,

    /// <summary>With Zstandard.</summary>
    Zstd,
}

/// <summary>The fields of a batch that are needed to find the next one.</summary>
/// <param name="BaseOffset">The offset of its first record.</param>
/// <param name="Length">Its bytes.</param>
/// <param name="MaxTimestamp">The latest time of a record.</param>
public readonly record struct BatchHeader(long BaseOffset, int Length, long MaxTimestamp);

/// <summary>
/// A batch of records in format 2, as it is sent and stored. Offset and leader epoch are outside its checksum, so that a broker can set
/// them in the bytes that a client has sent.
/// </summary>
public readonly ref struct RecordBatch
{
    /// <summary>The length of everything before the records.</summary>
    public const int HeaderBytes = 61;

    /// <summary>The magic byte.</summary>
    public const sbyte Format = 2;

    // Offset and length, which the length does not count.
    private const int LengthEnd = 12;
    private const int ChecksumStart = 21;

    private RecordBatch(ReadOnlySpan<byte> bytes) => Bytes = bytes;

    /// <summary>The whole batch.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    /// <summary>The offset of its first record.</summary>
    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(Bytes);

    /// <summary>The epoch of the leader that appended it.</summary>
    public int LeaderEpoch => Int32(12);

    /// <summary>The codec and the flags.</summary>
    public short Attributes => BinaryPrimitives.ReadInt16BigEndian(Bytes[21..]);

    /// <summary>The codec's number; above 4 it is unknown.</summary>
    public KafkaCompression Compression => (KafkaCompression)(Attributes & 7);

    public bool HasBrokerTimes => (Attributes & 8) != 0;

    /// <summary>Whether it belongs to a transaction.</summary>
    public bool IsTransactional => (Attributes & 16) != 0;

    /// <summary>Whether it is a control batch, which marks the end of a transaction.</summary>
    public bool IsControl => (Attributes & 32) != 0;

    /// <summary>The last record's offset, less the first one's.</summary>
    public int LastOffsetDelta => Int32(23);

    public long LastOffset => BaseOffset + LastOffsetDelta;

    /// <summary>The time that the records' times are added to, in milliseconds since 1970.</summary>
    public long BaseTimestamp => BinaryPrimitives.ReadInt64BigEndian(Bytes[27..]);

    /// <summary>The latest time of a record.</summary>
    public long MaxTimestamp => BinaryPrimitives.ReadInt64BigEndian(Bytes[35..]);

    /// <summary>The producer id; -1 if the producer is not idempotent.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(Bytes[43..]);

    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(Bytes[51..]);

    /// <summary>The sequence number of the first record.</summary>
    public int BaseSequence => Int32(53);

    /// <summary>The number of records.</summary>
    public int Count => Int32(57);

    /// <summary>The records, compressed or not.</summary>
    public ReadOnlySpan<byte> Payload => Bytes[HeaderBytes..];

    /// <summary>Whether the checksum is valid.</summary>
    public bool IsIntact => Crc32C.Compute(Bytes[ChecksumStart..]) == (uint)Int32(17);

    /// <summary>Reads the batch at the beginning of some bytes.</summary>
    /// <param name="bytes">The bytes; what follows the batch is ignored.</param>
    /// <returns>False if it is incomplete.</returns>
    /// <exception cref="KafkaFormatException">It is of another format, or its length is invalid.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RecordBatch batch)
    {
        batch = default;
        if (bytes.Length < LengthEnd + 5)
        {
            return false;
        }

        long length = LengthEnd + (long)BinaryPrimitives.ReadInt32BigEndian(bytes[8..]);
        if ((sbyte)bytes[16] != Format || length < HeaderBytes)
        {
            throw new KafkaFormatException(
                $"a batch has format {(sbyte)bytes[16]} and {length} bytes; expected format 2 and at least {HeaderBytes}");
        }

        if (length > bytes.Length)
        {
            return false;
        }

        batch = new RecordBatch(bytes[..(int)length]);
        return true;
    }

    /// <summary>Reads the header of the batch at the beginning of some bytes, which need not have all of it.</summary>
    /// <returns>False if there is no batch.</returns>
    public static bool TryReadHeader(ReadOnlySpan<byte> bytes, out BatchHeader header)
    {
        header = default;
        if (bytes.Length < HeaderBytes)
        {
            return false;
        }

        var batch = new RecordBatch(bytes);
        long length = LengthEnd + (long)BinaryPrimitives.ReadInt32BigEndian(bytes[8..]);
        header = new BatchHeader(batch.BaseOffset, (int)Math.Min(length, int.MaxValue), batch.MaxTimestamp);
        return (sbyte)bytes[16] == Format && length >= HeaderBytes;
    }

    public static void SetPlace(Span<byte> batch, long baseOffset, int leaderEpoch)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(batch[12..], leaderEpoch);
    }

    /// <summary>Gives all records of a batch the broker's time. The records themselves stay as they are.</summary>
    public static void SetBrokerTime(Span<byte> batch, long timestamp)
    {
        batch[22] |= 8;
        SetMaxTimestamp(batch, timestamp);
    }

    /// <summary>Sets the latest time in the header of a batch, and the checksum that goes with it.</summary>
    public static void SetMaxTimestamp(Span<byte> batch, long timestamp)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[35..], timestamp);
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[ChecksumStart..]));
    }

    /// <summary>Sets the producer of a batch, and the checksum that goes with it.</summary>
    public static void SetProducer(Span<byte> batch, long producerId, short epoch, int baseSequence)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[43..], producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch[51..], epoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[53..], baseSequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[ChecksumStart..]));
    }

    /// <summary>Completes a batch whose header was copied from another, and whose records were replaced.</summary>
    public static void SetContent(Span<byte> batch, short attributes, int count, long maxTimestamp)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch[8..], batch.Length - LengthEnd);
        BinaryPrimitives.WriteInt16BigEndian(batch[21..], attributes);
        BinaryPrimitives.WriteInt32BigEndian(batch[57..], count);
        SetMaxTimestamp(batch, maxTimestamp);
    }

    private int Int32(int at) => BinaryPrimitives.ReadInt32BigEndian(Bytes[at..]);
}
