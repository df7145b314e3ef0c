using System.Text;
using System.Text.Json;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>The latest result of a pipeline, among the last records of its target.</summary>
internal static class LastResult
{
    // Other pipelines may write to the same topic.
    private const int MaxRecordsSearched = 200;

    /// <returns>null if there is none.</returns>
    public static async Task<JsonElement?> FindAsync(StreamsRun run, PipelineDefinition definition, CancellationToken ct)
    {
        FoundOffsets found =
            await run.Kafka.StableOffsets.FindAsync(await run.Kafka.TopicAsync(definition.Target, ct), OffsetLookup.End, ct);
        if (found.WhyMissing is { } reason)
        {
            run.Around.Warn($"there may be a later result: {reason}");
        }
        (MetadataTopic topic, Dictionary<int, long> ends) = (found.Topic, found.Known);
        Dictionary<int, long> starts = (await run.Kafka.StableOffsets.FindAsync(topic, OffsetLookup.Beginning, ct)).Known;
        var next = ends.ToDictionary(static e => e.Key, e => Math.Max(starts.GetValueOrDefault(e.Key), e.Value - MaxRecordsSearched));
        byte[] begin = Encoding.UTF8.GetBytes(definition.Name + "/");
        var last = new Found();
        while (next.Any(n => n.Value < ends[n.Key]))
        {
            await foreach (FetchedPartition partition in RecordFetch.ReadEachAsync(
                run.Kafka, OffsetLookup.Only(topic, next.ContainsKey), next, found, ct))
            {
                KafkaErrors.ThrowIfError(partition.ErrorCode, null, definition.Target);
                next[partition.Index] = last.Read(partition, begin, next[partition.Index]);
            }
        }
        return last.Value;
    }

    // Records from other producers are not results, whatever their key.
    private static JsonElement? Parse(ReadOnlySpan<byte> value)
    {
        try
        {
            JsonElement result = JsonDocument.Parse(value.ToArray()).RootElement;
            _ = result.GetProperty("records").GetInt64() + result.GetProperty("filtered").GetInt64()
                + result.GetProperty("skipped").EnumerateObject().Sum(static p => p.Value.GetInt64());
            return result.GetProperty("start").GetString() is null ? null : result;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    private sealed class Found
    {
        private byte[] _key = [];

        public JsonElement? Value { get; private set; }

        public long Read(FetchedPartition partition, byte[] begin, long next)
        {
            ReadOnlySpan<byte> left = (partition.Records ?? default).Span;
            while (RecordBatch.TryRead(left, out RecordBatch batch))
            {
                left = left[batch.Bytes.Length..];
                var records = new RecordReader(BatchContent.Of(batch).Span);
                while (records.MoveNext())
                {
                    // Keys end with the window's start, and so are in order of time.
                    ReadOnlySpan<byte> key = records.Current.Key;
                    if (key.StartsWith(begin) && key.SequenceCompareTo(_key) >= 0 && Parse(records.Current.Value) is { } result)
                    {
                        (_key, Value) = (key.ToArray(), result);
                    }
                }
                next = batch.LastOffset + 1;
            }
            return next;
        }
    }
}
