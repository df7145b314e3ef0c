using System.Buffers;
using Skep.Kafka;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Passing;

/// <summary>A record for the target. It keeps the key, the time and the headers of its source.</summary>
/// <param name="SourcePartition">Decides the partition of a record without a key.</param>
public sealed record PassedRecord(int SourcePartition, long TimeMs, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    private const int OverheadBytes = 128;

    /// <summary>About what it takes in memory, which is more than in a batch.</summary>
    public int Bytes => OverheadBytes + (Key?.Length ?? 0) + (Value?.Length ?? 0)
        + Headers.Sum(static header => OverheadBytes + (2 * header.Name.Length) + (header.Value?.Length ?? 0));
}

/// <summary>A partition's position, and the outcomes of the records before it.</summary>
public readonly record struct PassingPlace(long Next, PassingTally Tally);

/// <summary>Decides which records are passed on, and what they contain. It does no I/O.</summary>
/// <param name="maxBytes">It takes no more records once <see cref="Output"/> has this much.</param>
public sealed class RecordPasser(RecordFilter? filter, PassingRules rules, BatchDecompressor decompress, long maxBytes)
{
    private static readonly PassingTally OneSkipped = new() { Skipped = 1 };

    private readonly bool _usesRecordFields =
        RecordFields.AreUsedIn(filter?.Text) || RecordFields.AreUsedIn(rules.Select.Text)
            || RecordFields.AreUsedIn(rules.Unique?.Field.Text);

    private readonly ArrayBufferWriter<byte> _withRecordFields = new();
    private long _outputBytes;

    public SeenKeys? Seen { get; } = rules.Unique is { } unique ? new(unique) : null;

    public List<PassedRecord> Output { get; } = [];

    public void ClearOutput()
    {
        Output.Clear();
        _outputBytes = 0;
    }

    /// <summary>Takes the records from a position on, and returns the position after them.</summary>
    /// <exception cref="KafkaFormatException">A batch has a format from before Kafka 0.11.</exception>
    public PassingPlace Take(int partition, ReadOnlySpan<byte> batches, PassingPlace place)
    {
        for (; _outputBytes < maxBytes && RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            try
            {
                TakeBatch(partition, batch, ref place);
            }
            catch (Exception e) when (e is KafkaFormatException or InvalidDataException)
            {
                // Stopping would block the partition for ever.
                long unread = Math.Min(batch.Count, batch.LastOffset + 1 - place.Next);
                place = new(batch.LastOffset + 1, place.Tally.Plus(new() { Skipped = unread }));
            }
        }

        return place;
    }

    private void TakeBatch(int partition, in RecordBatch batch, ref PassingPlace place)
    {
        if (batch.LastOffset < place.Next)
        {
            return;
        }

        ReadOnlySpan<byte> content = batch switch
        {
            { IsControl: true } or { Count: 0 } => default,
            { Compression: KafkaCompression.None } => batch.Payload,
            _ => decompress(batch).Span,
        };
        for (var records = new RecordReader(content); records.MoveNext();)
        {
            long offset = batch.BaseOffset + records.Current.OffsetDelta;
            if (_outputBytes >= maxBytes)
            {
                return;
            }

            if (offset >= place.Next)
            {
                long timeMs = batch.HasBrokerTimes ? batch.MaxTimestamp : batch.BaseTimestamp + records.Current.TimestampDelta;
                place = new(offset + 1, place.Tally.Plus(TakeRecord(partition, timeMs, records.Current)));
            }
        }

        place = place with { Next = batch.LastOffset + 1 };
    }

    private PassingTally TakeRecord(int partition, long timeMs, in KafkaRecord record)
    {
        ReadOnlySpan<byte> own = JsonRecord.ObjectOf(record.Value, out _);
        ReadOnlySpan<byte> json = _usesRecordFields ? RecordFields.Prepend(record, own, _withRecordFields) : own;
        bool matches = true;
        JsonSearch search = filter?.Check(json, out matches) ?? JsonSearch.Found;
        if (!matches)
        {
            return search == JsonSearch.Found ? new() { Filtered = 1 } : OneSkipped;
        }

        // A tombstone stays one, so that a compacted target deletes its key.
        byte[]? value = record.HasValue ? ValueOf(record.Value, json) : null;
        scoped ReadOnlySpan<byte> unique = default;
        if ((record.HasValue && value is null) || rules.Unique?.Field.FindKey(json, out unique) is not (null or JsonSearch.Found))
        {
            return OneSkipped;
        }

        bool isUnremembered = Seen?.IsFull == true;
        if (Seen?.TryAdd(unique) == false)
        {
            return new() { Repeated = 1 };
        }

        Output.Add(new(partition, timeMs, record.HasKey ? record.Key.ToArray() : null, value, record.ReadHeaders()));
        _outputBytes += Output[^1].Bytes;
        return new() { Passed = 1, Unremembered = isUnremembered ? 1 : 0 };
    }

    private byte[]? ValueOf(ReadOnlySpan<byte> value, ReadOnlySpan<byte> json) =>
        rules.Select.IsWholeRecord ? value.ToArray() : rules.Select.Apply(json);
}
