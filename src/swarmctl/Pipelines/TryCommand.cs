using System.CommandLine;
using System.Text;
using System.Text.Json;
using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;
using Swarmctl.Connection;
using Swarmctl.Sketches;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline try</c>: prints the results of a definition for the latest records. It only reads the source.</summary>
internal static class TryCommand
{
    private const int MaxWindows = 100, ShownRecords = 10;

    private static readonly Argument<string[]> Words = CommandFactory.Words("FILE");
    private static readonly Option<int> Records = new("--records")
    {
        Description = "Number of latest records to read from each partition",
        HelpName = "int",
        DefaultValueFactory = static _ => 10_000,
    };
    private static readonly Option<int> Windows = new("--windows")
    {
        Description = "Number of latest windows to show",
        HelpName = "int",
        DefaultValueFactory = static _ => 5,
    };

    public static Command Make() => StreamsRun.Command(
        "try", "Show a definition's results for the latest records, without creating anything", RunAsync, Words, Records, Windows);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        (int records, int windows) = (run.Flags.GetValue(Records), run.Flags.GetValue(Windows));
        if (records < 1 || windows is < 1 or > MaxWindows)
        {
            throw new UserException(
                records < 1 ? $"--records {records}: expected at least 1" : $"--windows {windows}: expected 1 to {MaxWindows}");
        }
        (_, PipelineDefinition definition) = await DefinitionFile.ReadNewAsync(run.Words(Words, 1, 1, "FILE")[0], run.Around, ct);
        MetadataTopic source = await run.Kafka.TopicAsync(definition.Source, ct);
        PipelineTopics.CheckSize(definition, source.Partitions.Length);
        definition = definition.WithCurrentRules(source.Partitions.Length);
        Dictionary<int, long> starts = (await run.Kafka.StableOffsets.FindAsync(source, OffsetLookup.Beginning, ct)).All();
        FoundOffsets ends = await run.Kafka.StableOffsets.FindAsync(source, OffsetLookup.End, ct);
        List<(int Partition, long From, long End)> ranges =
            [.. ends.All().OrderBy(static e => e.Key).Select(e => (e.Key, Math.Max(starts[e.Key], e.Value - records), e.Value))];
        if (definition.Passing is not null)
        {
            await TryPassingAsync(run, definition, ranges, ends, ct);
            return;
        }
        var trial = new PipelineTrial(
            definition, windows, RunCommand.DecompressorOf(definition), run.Around.Time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach ((int partition, long from, long end) in ranges)
        {
            await trial.CountAsync(partition, from, end, offset => FetchAsync(run.Kafka, ends, partition, offset, ct));
        }
        List<string> results = [.. trial.Finish().Select(result => Encoding.UTF8.GetString(result.ToJson(definition)))];
        results.ForEach(run.Output.WriteLine);
        ExplainGroups(run.Around, definition, results.ConvertAll(static result => JsonElement.Parse(result)));
        if (ends.Known.Any(e => e.Value - records > starts[e.Key]))
        {
            run.Around.Warn($"only the last {records} records of each partition were read, so windows may be incomplete; see --records");
        }
        Explain(run.Around, definition, trial.Tally);
    }

    private static async Task TryPassingAsync(
        StreamsRun run, PipelineDefinition definition, List<(int Partition, long From, long End)> ranges, FoundOffsets ends,
        CancellationToken ct)
    {
        RecordPasser passer = definition.NewPasser(RunCommand.DecompressorOf(definition));
        List<PassedRecord> latest = [];
        PassingTally total = default;
        foreach ((int partition, long from, long end) in ranges)
        {
            var place = new PassingPlace(from, total);
            while (place.Next < end)
            {
                place = passer.Take(partition, (await FetchAsync(run.Kafka, ends, partition, place.Next, ct)).Span, place);
                latest = [.. latest.Concat(passer.Output).OrderBy(static record => record.TimeMs).TakeLast(ShownRecords)];
                passer.ClearOutput();
                passer.Seen?.Commit();
            }
            total = place.Tally;
        }
        latest.ForEach(record => run.Output.WriteLine(KeyText.Printable(Encoding.UTF8.GetString(record.Value ?? []))));
        run.Around.Error.WriteLine($"Records: {PassingProgress.Summary(total)}");
        if (PassingProgress.WhyFull(definition, total) is { } full)
        {
            run.Around.Warn(full);
        }
    }

    private static void ExplainGroups(CommandEnvironment around, PipelineDefinition definition, List<JsonElement> results)
    {
        if (definition.GroupBy is null)
        {
            return;
        }
        IEnumerable<string> absent =
            from result in results
            from listed in result.GetProperty("groups").EnumerateArray()
            from value in listed.GetProperty("group").EnumerateObject()
            group value.Value.ValueKind by value.Name into values
            where values.All(static kind => kind == JsonValueKind.Null)
            select values.Key;
        foreach (string name in absent)
        {
            around.Warn($"group by: no record has a value in the field {KeyText.Printable(name)}; check its spelling");
        }
        if (results.Exists(static result => result.TryGetProperty("groups_overflowed", out _)))
        {
            around.Warn($"a window has more than the {definition.GroupCapacity:N0} groups that fit into memory, so a large one may be "
                + "among other_groups: raise memory, or group by a field with fewer values");
        }
    }

    private static async Task<ReadOnlyMemory<byte>> FetchAsync(
        KafkaClient client, FoundOffsets ends, int partition, long offset, CancellationToken ct)
    {
        string subject = $"{ends.Topic.Name}, partition {partition}";
        FetchedPartition fetched = await RecordFetch.ReadEachAsync(client, ends.Topic, new() { [partition] = offset }, ends, ct)
            .FirstOrDefaultAsync(ct) ?? throw new IOException($"{subject}: the broker returned nothing; run the command again");
        KafkaErrors.ThrowIfError(fetched.ErrorCode, null, subject);
        return fetched.Records ?? default;
    }

    private static void Explain(CommandEnvironment around, PipelineDefinition definition, RecordTally tally)
    {
        if (tally[RecordFate.Filtered] == tally.Records)
        {
            around.Warn(tally.Records == 0 ? $"{definition.Source} has no records" : "the filter matches none of the records");
        }
        if (tally.Skipped > 0)
        {
            around.Warn($"{tally.Skipped:N0} of {tally.Records:N0} records were skipped: {string.Join(", ", tally.Explain())}");
        }
        if (tally.Late > 0)
        {
            string effect = definition.IncludesLate ? ", and count in a later window" : "";
            around.Warn($"{tally.Late:N0} of {tally.Records:N0} records were late{effect}: "
                + $"set disorder to more than {GoDuration.Format(definition.Disorder)}");
        }
    }
}
