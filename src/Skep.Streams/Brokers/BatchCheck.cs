using Skep.Kafka;
using Skep.Streams.Metadata;

namespace Skep.Streams.Brokers;

/// <summary>Validates produced batches, in the same order as Kafka. It has no clock and does no I/O.</summary>
internal static class BatchCheck
{
    /// <summary>A compressed batch may hold as much as the largest uncompressed request.</summary>
    public const int MaxDecompressedBytes = 100 * 1024 * 1024;

    private const long NoTimestamp = -1;
    private const short FirstVersionWithZstd = 7;
    private const int FormatAt = 16;
    private const int MaxRefusedRecords = 10_000;
    private const string NoKey = "a record has no key, which a topic with cleanup.policy=compact requires";

    /// <summary>
    /// Checks the records of a request, and sets the batch's MaxTimestamp from them if it is wrong: retention and lookups by time rely on
    /// that field, and some clients, such as sarama before 1.45.1, leave it at -1.
    /// </summary>
    /// <param name="records">What the client has sent for the partition.</param>
    /// <param name="version">The version of the request.</param>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    /// <returns>The error code and message; 0 if the batch is valid.</returns>
    public static (short Error, string? Message) Check(Span<byte> records, short version, TopicSettings settings, long nowMs)
    {
        if (records.Length > FormatAt && records[FormatAt] < RecordBatch.Format)
        {
            return (KafkaError.InvalidRecord, $"the records have format {records[FormatAt]}, which clients used before 2017; expected 2");
        }

        RecordBatch batch;
        try
        {
            if (!RecordBatch.TryRead(records, out batch) || batch.Bytes.Length != records.Length)
            {
                return (KafkaError.InvalidRecord, "expected exactly one complete batch for each partition");
            }
        }
        catch (KafkaFormatException e)
        {
            return (KafkaError.CorruptMessage, e.Message);
        }

        if (CheckHeader(batch, version, settings) is { Error: not 0 } wrongHeader)
        {
            return wrongHeader;
        }

        if (CheckRecords(batch, needsKeys: settings.Log.Compaction is not null, out TimeRange times) is { Error: not 0 } wrongRecords)
        {
            return wrongRecords;
        }

        if (TimeRefusal(batch, times, settings, nowMs) is { } wrongTime)
        {
            return (KafkaError.InvalidTimestamp, wrongTime);
        }

        if (batch.IsTransactional && (batch.ProducerId < 0 || batch.ProducerEpoch < 0))
        {
            return (KafkaError.InvalidRecord, "a transactional batch must have a producer id and epoch");
        }

        if (batch.MaxTimestamp != times.Max)
        {
            RecordBatch.SetMaxTimestamp(records, times.Max);
        }

        return default;
    }

    /// <summary>
    /// Names the records for which <see cref="Check"/> has refused a batch, so that a client can tell them from the others.
    /// </summary>
    /// <returns>Nothing if the cause is in the batch as a whole.</returns>
    public static ProduceRecordError[] FindRefusedRecords(ReadOnlySpan<byte> records, short error, TopicSettings settings, long nowMs)
    {
        List<ProduceRecordError> refused = [];
        using var decompressed = new RecordBuffer(MaxDecompressedBytes);
        try
        {
            if (error is not (KafkaError.InvalidRecord or KafkaError.InvalidTimestamp)
                || !RecordBatch.TryRead(records, out RecordBatch batch) || batch.HasBrokerTimes
                || batch.Compression > KafkaCompression.Zstd)
            {
                return [];
            }

            if (batch.Compression != KafkaCompression.None)
            {
                BatchCodec.Decompress(batch, decompressed);
            }

            var reader = new RecordReader(batch.Compression == KafkaCompression.None ? batch.Payload : decompressed.Written);
            for (int index = 0; refused.Count < MaxRefusedRecords && reader.MoveNext(); index++)
            {
                long time = batch.BaseTimestamp + reader.Current.TimestampDelta;
                string? reason = settings.Log.Compaction is not null && !reader.Current.HasKey
                    ? NoKey
                    : TimeRefusal(batch, new(time == NoTimestamp ? long.MaxValue : time, time), settings, nowMs);
                if (reason is not null)
                {
                    refused.Add(new() { BatchIndex = index, Message = reason });
                }
            }
        }
        catch (Exception e) when (e is KafkaFormatException or InvalidDataException)
        {
            return [];
        }

        return [.. refused];
    }

    private static (short Error, string? Message) CheckHeader(in RecordBatch batch, short version, TopicSettings settings) =>
        batch.Compression == KafkaCompression.Zstd && version < FirstVersionWithZstd
            ? (KafkaError.UnsupportedCompression, "zstd requires Produce version 7")
        : batch.BaseOffset != 0 ? (KafkaError.InvalidRecord, "a producer's batch must start at offset 0")
        : batch.Bytes.Length > settings.MaxBatchBytes
            ? (KafkaError.MessageTooLarge,
                $"a batch has {batch.Bytes.Length} bytes, and max.message.bytes of the topic is {settings.MaxBatchBytes}")
        : !batch.IsIntact ? (KafkaError.CorruptMessage, "the checksum is wrong")
        : batch.Count <= 0 || batch.Count != batch.LastOffsetDelta + 1 ? WrongCount(batch)
        : batch.IsControl || (batch.ProducerId >= 0 && batch.BaseSequence < 0)
            ? (KafkaError.InvalidRecord, "a client's batch must not be a control batch, and an idempotent one must have a sequence number")
        : batch.Compression > KafkaCompression.Zstd ? (KafkaError.Unknown, $"the codec {(int)batch.Compression} is unknown")
        : default;

    private static (short Error, string? Message) CheckRecords(in RecordBatch batch, bool needsKeys, out TimeRange times)
    {
        if (batch.Compression == KafkaCompression.None)
        {
            return CheckRecords(batch, batch.Payload, needsKeys, out times);
        }

        using var decompressed = new RecordBuffer(MaxDecompressedBytes);
        try
        {
            BatchCodec.Decompress(batch, decompressed);
        }
        catch (InvalidDataException e)
        {
            times = default;
            return (decompressed.Overflowed ? KafkaError.MessageTooLarge : KafkaError.InvalidRecord, e.Message);
        }

        return CheckRecords(batch, decompressed.Written, needsKeys, out times);
    }

    private static (short Error, string? Message) CheckRecords(
        in RecordBatch batch, ReadOnlySpan<byte> uncompressed, bool needsKeys, out TimeRange times)
    {
        times = default;
        (long first, long min, long max, int count) = (batch.BaseTimestamp, long.MaxValue, NoTimestamp, 0);
        try
        {
            var records = new RecordReader(uncompressed);
            while (records.MoveNext())
            {
                if (records.Current.OffsetDelta != count++)
                {
                    return (KafkaError.InvalidRecord, "the offsets of a batch's records must count up from 0");
                }

                if (needsKeys && !records.Current.HasKey)
                {
                    return (KafkaError.InvalidRecord, NoKey);
                }

                long time = first + records.Current.TimestampDelta;
                min = time == NoTimestamp ? min : Math.Min(min, time);
                max = Math.Max(max, time);
            }
        }
        catch (KafkaFormatException e)
        {
            return (KafkaError.InvalidRecord, e.Message);
        }

        times = new TimeRange(min, max);
        return count == batch.Count ? default : WrongCount(batch);
    }

    private static (short Error, string? Message) WrongCount(in RecordBatch batch) =>
        (KafkaError.InvalidRecord, $"a batch does not have the {batch.Count} records that its header states");

    // The differences are doubles, as those of longs can overflow.
    private static string? TimeRefusal(in RecordBatch batch, TimeRange times, TopicSettings settings, long nowMs) =>
        batch.HasBrokerTimes ? "a producer must not set the timestamp type LogAppendTime"
        : settings.HasBrokerTimes ? null
        : (double)times.Max - nowMs > settings.MaxAhead.TotalMilliseconds
            ? $"a record's timestamp {times.Max} is too far ahead of the broker's clock ({nowMs}); see message.timestamp.after.max.ms"
        : nowMs - (double)times.Min > settings.MaxBehind.TotalMilliseconds
            ? $"a record's timestamp {times.Min} is too far behind the broker's clock ({nowMs}); see message.timestamp.before.max.ms"
        : null;

    // Of the records that have a timestamp. Without any, Min is the largest number and Max is -1.
    private readonly record struct TimeRange(long Min, long Max);
}
