using System.CommandLine;
using System.Globalization;
using Skep.Kafka;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary><c>streams move</c>: gives partitions other brokers.</summary>
internal static class MoveCommand
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<int?> Partition =
        new("--partition") { Description = "Partition to move (default: all of the topic)", HelpName = "int" };
    private static readonly Option<string?> To = new("--to")
    {
        Description = "Brokers that are to have the copies, as swarmctl streams brokers numbers them, the leader first",
        HelpName = "BROKER[,BROKER...]",
    };
    private static readonly Option<bool> Cancel =
        new("--cancel") { Description = "Lead moves that are under way back to where they began" };

    public static Command Make() =>
        StreamsRun.Command("move", "Move partitions to other brokers", RunAsync, Topic, Partition, To, Cancel);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        bool cancels = run.Flags.GetValue(Cancel);
        if (cancels != run.Flags.GetValue(To) is null)
        {
            throw new UserException("give either --to BROKER[,BROKER...] or --cancel: see the brokers with swarmctl streams brokers");
        }
        int[] brokers = cancels ? [] : Read(run.Flags.GetValue(To)!);
        int[] partitions = run.Flags.GetValue(Partition) is { } one ? [one]
            : cancels ? [.. (await TopicMoves.ReadAsync(run, name, broker: null, ct)).ByPartition.Keys.Order()]
            : [.. (await run.TopicAsync(name, ct)).Partitions.Select(static p => p.Index).Order()];

        // With all partitions of a topic, each broker leads some.
        ReassignPartition[] asked = [.. partitions.Select((p, i) => new ReassignPartition
        {
            Index = p,
            Replicas = cancels ? null : [.. brokers.Skip(i % brokers.Length), .. brokers.Take(i % brokers.Length)],
        })];
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = 30_000,
            Topics = [new ReassignTopic { Name = name, Partitions = asked }],
        };
        AlterPartitionReassignmentsResponse answer =
            await run.AskAsync<AlterPartitionReassignmentsResponse>(request, version: 1, ct);
        StreamsRun.Check(answer.ErrorCode, answer.ErrorMessage, name);
        foreach (ReassignedPartition partition in answer.Responses.SelectMany(static t => t.Partitions))
        {
            StreamsRun.Check(partition.ErrorCode, partition.ErrorMessage, $"{name}, partition {partition.Index}");
        }
        if (run.Json)
        {
            run.WriteJsonList(asked, static (w, p) =>
            {
                w.WriteNumber("partition", p.Index);
                w.WriteString("to", string.Join(',', p.Replicas ?? []));
            });
            return;
        }
        run.Output.WriteLine(asked.Length == 0 ? $"No partition of {name} moves."
            : $"{(asked.Length == 1 ? $"Partition {asked[0].Index} of {name} goes" : $"{asked.Length} partitions of {name} go")} "
            + $"{(cancels ? "back" : $"to {WhyCommand.Brokers(brokers)}")}; swarmctl streams why {name} says how far that is.");
    }

    private static int[] Read(string text)
    {
        string[] words = text.Split(',', StringSplitOptions.TrimEntries);
        int[] brokers =
            [.. words.Select(static w => int.TryParse(w, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id : -1)];
        return !brokers.Contains(-1) ? brokers
            : throw new UserException($"--to {text}: expected numbers of brokers, for instance 2,3,4; see swarmctl streams brokers");
    }
}
