using System.CommandLine;
using System.Globalization;
using System.Text;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Streams;

/// <summary><c>streams consume</c>: writes the records of a topic to standard output.</summary>
internal static class ConsumeCommand
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<bool> Follow = new("--follow", "-f") { Description = "Keep waiting for new records" };
    private static readonly Option<string> From = CommonFlags.Text(
        "--from", "Start position: beginning, end, an offset, or a timestamp such as 2026-01-31T12:00:00Z (default beginning)");
    private static readonly Option<int?> Partition = new("--partition") { Description = "Read this partition only", HelpName = "int" };
    private static readonly Option<long?> Count = new("--count") { Description = "Stop after this many records", HelpName = "int" };
    private static readonly Option<string> Separator = CommonFlags.Text(
        "--key-separator", "Print each record's key before its value, with this separator");

    public static Command Make() => StreamsRun.Command(
        "consume", "Print a topic's records, one per line", RunAsync, Topic, Follow, From, Partition, Count, Separator);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        int? only = run.Flags.GetValue(Partition);
        MetadataTopic topic = await run.Kafka.TopicAsync(name, ct);
        if (only is not null && !topic.Partitions.Any(p => p.Index == only))
        {
            throw new UserException($"{name} has no partition {only}: expected --partition 0 to {topic.Partitions.Length - 1}");
        }

        FoundOffsets starts = await run.Kafka.StableOffsets.FindAsync(
            OffsetLookup.Only(topic, p => only is null || p == only), PositionOf(run), ct);
        var output = new RecordOutput(run, run.Flags.GetValue(Separator), run.Flags.GetValue(Count) ?? long.MaxValue);
        await (run.Flags.GetValue(Follow) ? FollowAsync(run, starts, output, ct) : ReadToEndAsync(run, starts, output, ct));
    }

    private static string PositionOf(StreamsRun run) => run.Flags.GetValue(From) ?? "beginning";

    // Prints all readable records, and then fails if some may be missing.
    private static async Task ReadToEndAsync(StreamsRun run, FoundOffsets starts, RecordOutput output, CancellationToken ct)
    {
        FoundOffsets ends = await run.Kafka.StableOffsets.FindAsync(starts.Topic, OffsetLookup.End, ct);
        Dictionary<int, long> next = starts.Known;
        HashSet<int> open = [.. next.Keys.Where(p => ends.Known.TryGetValue(p, out long end)
            ? next[p] < end
            : ends.Missing[p] == KafkaError.OffsetNotAvailable)];
        MetadataTopic topic = ends.Topic;
        while (!output.IsOver && open.Count > 0)
        {
            try
            {
                await foreach (FetchedPartition partition in RecordFetch.ReadEachAsync(
                    run.Kafka, OffsetLookup.Only(topic, open.Contains), next, ends, ct))
                {
                    Write(topic, partition, next, output);
                    if (next[partition.Index] >= ends.Known.GetValueOrDefault(partition.Index, partition.LastStableOffset))
                    {
                        open.Remove(partition.Index);
                    }
                }
                run.Kafka.EndWait();
            }
            catch (IOException) when (run.Kafka.MayWait)
            {
                topic = await run.Kafka.WaitForLeadersAsync(topic, ct);
            }
        }
        if (!output.IsOver && (starts.WhyMissing ?? ends.WhyMissing) is { } reason)
        {
            throw new UserException($"records may be missing: {reason}");
        }
    }

    private static async Task FollowAsync(StreamsRun run, FoundOffsets starts, RecordOutput output, CancellationToken ct)
    {
        Dictionary<int, long> next = starts.Known;
        if (starts.WhyMissing is { } reason)
        {
            run.Around.Warn($"some records may be delayed: {reason}");
        }
        bool IsMissing(int partition) => starts.Missing.ContainsKey(partition) && !next.ContainsKey(partition);
        MetadataTopic? topic = starts.Topic;
        while (!output.IsOver)
        {
            try
            {
                if (topic is null)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(200), run.Around.Time, ct);
                    topic = await run.Kafka.TopicAsync(starts.Topic.Name!, ct);
                    FoundOffsets late = await run.Kafka.StableOffsets.FindAsync(OffsetLookup.Only(topic, IsMissing), PositionOf(run), ct);
                    next = next.Concat(late.Known).ToDictionary();
                }
                await foreach (FetchedPartition partition in RecordFetch.ReadAsync(run.Kafka, topic, next, waits: true, ct))
                {
                    Write(topic, partition, next, output);
                }

                // Only fresh metadata shows when a partition has a leader again.
                topic = topic.Partitions.Any(p => IsMissing(p.Index) || (p.LeaderId < 0 && next.ContainsKey(p.Index))) ? null : topic;
            }
            catch (IOException)
            {
                topic = null;
            }
        }
    }

    private static void Write(MetadataTopic topic, FetchedPartition partition, Dictionary<int, long> next, RecordOutput output)
    {
        KafkaErrors.ThrowIfError(partition.ErrorCode, null, $"{topic.Name}, partition {partition.Index}, offset {next[partition.Index]}");
        try
        {
            next[partition.Index] = output.Write(partition, next[partition.Index]);
        }
        catch (IOException e)
        {
            // The callers would mistake it for a lost broker, and write the same records again.
            throw new UserException($"the records could not be written: {e.Message}");
        }
    }

    // Writes records until there are enough.
    private sealed class RecordOutput(StreamsRun run, string? separator, long max)
    {
        private long _written;

        public bool IsOver => _written >= max;

        public long Write(FetchedPartition partition, long next)
        {
            ReadOnlySpan<byte> left = (partition.Records ?? default).Span;
            while (RecordBatch.TryRead(left, out RecordBatch batch))
            {
                left = left[batch.Bytes.Length..];
                var records = new RecordReader(BatchContent.Of(batch).Span);
                while (!IsOver && records.MoveNext())
                {
                    long offset = batch.BaseOffset + records.Current.OffsetDelta;
                    if (offset >= next)
                    {
                        _written++;
                        Write(partition.Index, offset, batch, records.Current);
                    }
                }
                next = batch.LastOffset + 1;
            }
            run.Output.Flush();
            return next;
        }

        private void Write(int partition, long offset, in RecordBatch batch, in KafkaRecord record)
        {
            string? key = record.HasKey ? Encoding.UTF8.GetString(record.Key) : null;
            string? value = record.HasValue ? Encoding.UTF8.GetString(record.Value) : null;
            if (!run.Json)
            {
                run.Output.WriteLine(separator is null ? value : $"{key}{separator}{value}");
                return;
            }
            long timeMs = batch.HasBrokerTimes ? batch.MaxTimestamp : batch.BaseTimestamp + record.TimestampDelta;
            run.WriteJson(w =>
            {
                w.WriteStartObject();
                w.WriteNumber("partition", partition);
                w.WriteNumber("offset", offset);
                w.WriteString("time", DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString(
                    "yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
                w.WriteString("key", key);
                w.WriteString("value", value);
                w.WriteEndObject();
            });
        }
    }
}
