using System.CommandLine;
using System.Globalization;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary><c>streams reassign</c>: moves partitions to other brokers.</summary>
internal static class ReassignCommand
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<int?> Partition =
        new("--partition") { Description = "Partition to reassign (default: all)", HelpName = "int" };
    private static readonly Option<string?> To = new("--to")
    {
        Description = "IDs of the target brokers, the preferred leader first (see swarmctl streams brokers)",
        HelpName = "BROKER[,BROKER...]",
    };
    private static readonly Option<bool> Cancel =
        new("--cancel") { Description = "Cancel reassignments in progress, and restore the original replicas" };

    public static Command Make() =>
        StreamsRun.Command("reassign", "Reassign partitions to other brokers", RunAsync, Topic, Partition, To, Cancel).Alias("move");

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        bool cancels = run.Flags.GetValue(Cancel);
        if (cancels != run.Flags.GetValue(To) is null)
        {
            throw new UserException("specify either --to BROKER[,BROKER...] or --cancel: see swarmctl streams brokers");
        }
        int[] brokers = cancels ? [] : Read(run.Flags.GetValue(To)!);
        int[] partitions = run.Flags.GetValue(Partition) is { } one ? [one]
            : cancels ? [.. (await TopicMoves.ReadAsync(run, name, broker: null, ct)).ByPartition.Keys.Order()]
            : [.. (await run.Kafka.TopicAsync(name, ct)).Partitions.Select(static p => p.Index).Order()];

        // Rotating the list spreads the preferred leaders over the brokers.
        ReassignPartition[] requested = [.. partitions.Select((p, i) => new ReassignPartition
        {
            Index = p,
            Replicas = cancels ? null : [.. brokers.Skip(i % brokers.Length), .. brokers.Take(i % brokers.Length)],
        })];
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = 30_000,
            Topics = [new ReassignTopic { Name = name, Partitions = requested }],
        };
        AlterPartitionReassignmentsResponse response =
            await run.Kafka.SendAsync<AlterPartitionReassignmentsResponse>(request, version: 1, ct);
        KafkaErrors.ThrowIfError(response.ErrorCode, response.ErrorMessage, name);
        foreach (ReassignedPartition partition in response.Responses.SelectMany(static t => t.Partitions))
        {
            KafkaErrors.ThrowIfError(partition.ErrorCode, partition.ErrorMessage, $"{name}, partition {partition.Index}");
        }
        if (run.Json)
        {
            run.WriteJsonList(requested, static (w, p) =>
            {
                w.WriteNumber("partition", p.Index);
                w.WriteString("to", string.Join(',', p.Replicas ?? []));
            });
            return;
        }
        run.Output.WriteLine(requested.Length == 0 ? $"No partition of {name} is being reassigned."
            : $"Moving {(requested.Length == 1 ? $"partition {requested[0].Index}" : $"{requested.Length} partitions")} of {name} "
            + $"{(cancels ? "back" : $"to {WhyCommand.Brokers(brokers)}")}; swarmctl streams why {name} shows the progress.");
    }

    private static int[] Read(string text)
    {
        string[] words = text.Split(',', StringSplitOptions.TrimEntries);
        int[] brokers =
            [.. words.Select(static w => int.TryParse(w, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id : -1)];
        return !brokers.Contains(-1) ? brokers
            : throw new UserException($"--to {text}: expected broker IDs, for example 2,3,4; see swarmctl streams brokers");
    }
}
