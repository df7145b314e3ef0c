using System.CommandLine;
using System.Globalization;
using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Records;
using Skep.Sketches;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Sketches;
using Swarmctl.Sketches.Reading;

namespace Swarmctl.Streams;

/// <summary><c>streams distinct|top|freq</c>: approximate statistics of the latest records of a topic, in fixed memory.</summary>
internal static class TopicSketchCommands
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<string> Window = CommonFlags.Text(
        "--window", "Time window to read, such as 30s, 5m or 1h (default 1m)");
    private static readonly Option<string> Json = CommonFlags.Text(
        "--json",
        "Count the values of a JSON field (a.b is a field of that name, or field b of object a); default: entire records");
    private static readonly Option<string> Filter = CommonFlags.Text(
        "--filter", "Count only records that match this expression, such as \"status >= 500 and path starts with /shop\"");
    private static readonly Option<int> Count = new("--count", "-k")
    {
        Description = "Number of keys to show",
        HelpName = "int",
        DefaultValueFactory = _ => 10,
    };
    private static readonly Option<string[]> Key = CommonFlags.List("--key", "Key to look up");

    public static Command Distinct() => StreamsRun.Command(
        "distinct", "Count distinct values of a topic's latest records", DistinctAsync, Topic, Window, Json, Filter);

    public static Command Top() => StreamsRun.Command(
        "top", "Find the most frequent values of a topic's latest records", TopAsync, Topic, Window, Json, Filter, Count);

    public static Command Frequency() => StreamsRun.Command(
        "freq", "Estimate how often values occur in a topic's latest records", FrequencyAsync, Topic, Window, Json, Filter, Key);

    private static async Task DistinctAsync(StreamsRun run, CancellationToken ct)
    {
        var measure = new DistinctMeasure(new HyperLogLog());
        ITally tally = await CountAsync(run, measure, ct);
        SketchOutput.Write(run.Around, run.Json, measure.Sketch.Estimate(), "distinct", tally);
    }

    private static async Task TopAsync(StreamsRun run, CancellationToken ct)
    {
        int count = run.Flags.GetValue(Count);
        if (count is < 1 or > TopMeasure.MaxKeys)
        {
            throw new UserException($"--count {count}: expected 1 to {TopMeasure.MaxKeys}");
        }
        var measure = new TopMeasure(count);
        ITally tally = await CountAsync(run, measure, ct);
        SketchOutput.Write(run.Around, run.Json, measure.Sketch, count, tally);
    }

    private static async Task FrequencyAsync(StreamsRun run, CancellationToken ct)
    {
        string[] keys = run.Flags.GetValue(Key) is { Length: > 0 } given ? given
            : throw new UserException("no key given: specify the values to look up with --key VALUE");
        foreach (string key in keys.Where(k => run.Flags.GetValue(Json) is not null && k.Contains('.') && k.EndsWith('0')
            && decimal.TryParse(k, CultureInfo.InvariantCulture, out _)))
        {
            run.Around.Warn($"--key {key} finds only strings: numbers are counted without trailing zeros");
        }
        var measure = new FrequencyMeasure(keys);
        ITally tally = await CountAsync(run, measure, ct);
        SketchOutput.Write(run.Around, run.Json, measure.Sketch, keys, tally);
    }

    private static async Task<ITally> CountAsync(StreamsRun run, Measure measure, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        string windowText = run.Flags.GetValue(Window) ?? "1m";
        TimeSpan window = GoDuration.TryParse(windowText, out Google.Protobuf.WellKnownTypes.Duration? given)
            && given.ToTimeSpan() is var span && span > TimeSpan.Zero
            ? span
            : throw new UserException($"--window {windowText}: expected a duration such as 30s, 5m or 1h");
        var rules = new CountingRules(
            FilterOf(run.Flags.GetValue(Filter)),
            run.Flags.GetValue(Json) is { } path ? FieldOf(path) : null,
            () => measure,
            window,
            TimeSpan.Zero,
            LeavesOutLate: true);

        // Records that arrive during the read are ignored: the result covers a fixed time range.
        MetadataTopic topic = await run.Kafka.TopicAsync(name, ct);
        DateTimeOffset now = run.Around.Time.GetUtcNow();
        FoundOffsets starts = await run.Kafka.StableOffsets.FindAsync(topic, now - window, ct);
        FoundOffsets ends = await run.Kafka.StableOffsets.FindAsync(starts.Topic, OffsetLookup.End, ct);
        if ((starts.WhyMissing ?? ends.WhyMissing) is { } reason)
        {
            run.Around.Warn($"not all partitions are counted: {reason}");
        }
        Dictionary<int, long> next = starts.Known;
        PartitionCounter[] counters = [.. ends.Known.Where(e => next.ContainsKey(e.Key)).OrderBy(static e => e.Key).Select(
            e => new PartitionCounter(
                rules, e.Key, new Place(next[e.Key], 0, (now - window).ToUnixTimeMilliseconds(), e.Value), BatchContent.Of))];
        while (true)
        {
            next = counters.Where(static c => !c.HasEnded).ToDictionary(static c => c.Partition, static c => c.Next);
            if (next.Count == 0)
            {
                return new TopicTally(windowText, counters);
            }
            await foreach (FetchedPartition partition in RecordFetch.ReadEachAsync(
                run.Kafka, OffsetLookup.Only(ends.Topic, next.ContainsKey), next, ends, ct))
            {
                KafkaErrors.ThrowIfError(partition.ErrorCode, null, $"{name}, partition {partition.Index}");
                counters.First(c => c.Partition == partition.Index).Take((partition.Records ?? default).Span, now.ToUnixTimeMilliseconds());
            }
        }
    }

    private static JsonPath FieldOf(string text)
    {
        JsonPath path = JsonField.PathOf(text);
        return path.Problem is { } problem ? throw new UserException($"--json: {problem}") : path;
    }

    private static RecordFilter? FilterOf(string? text)
    {
        try
        {
            RecordFilter? filter = string.IsNullOrWhiteSpace(text) ? null : RecordFilter.Parse(text);
            return filter?.Problem is { } problem ? throw new UserException($"--filter: {problem}") : filter;
        }
        catch (FormatException e)
        {
            throw new UserException($"--filter: {e.Message}");
        }
    }
}
