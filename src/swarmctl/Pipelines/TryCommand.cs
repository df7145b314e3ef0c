using System.CommandLine;
using System.Text;
using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Merging;
using Skep.Pipelines.Running;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline try</c>: prints the results of a definition for the latest records. It only reads the source.</summary>
internal static class TryCommand
{
    private const int MaxWindows = 100;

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
        Dictionary<int, long> starts = (await run.Kafka.StableOffsets.FindAsync(source, OffsetLookup.Beginning, ct)).All();
        FoundOffsets ends = await run.Kafka.StableOffsets.FindAsync(source, OffsetLookup.End, ct);
        var trial = new PipelineTrial(
            definition, windows, RunCommand.DecompressorOf(definition), run.Around.Time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach ((int partition, long end) in ends.All().OrderBy(static e => e.Key))
        {
            await trial.CountAsync(
                partition, Math.Max(starts[partition], end - records), end, offset => FetchAsync(run.Kafka, ends, partition, offset, ct));
        }
        foreach (WindowResult result in trial.Finish())
        {
            run.Output.WriteLine(Encoding.UTF8.GetString(result.ToJson(definition)));
        }
        if (ends.Known.Any(e => e.Value - records > starts[e.Key]))
        {
            run.Around.Warn($"only the last {records} records of each partition were read, so windows may be incomplete; see --records");
        }
        Explain(run.Around, definition, trial.Tally);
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
            around.Warn($"{tally.Late:N0} of {tally.Records:N0} records were late, and count in a later window: "
                + $"set disorder to more than {GoDuration.Format(definition.Disorder)}");
        }
    }
}
