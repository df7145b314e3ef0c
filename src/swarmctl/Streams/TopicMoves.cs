using Skep.Api;
using Skep.Kafka;

namespace Swarmctl.Streams;

/// <summary>The moves of a topic's partitions, and what the managers say of brokers.</summary>
/// <param name="ByPartition">The partitions that move.</param>
/// <param name="Brokers">The brokers; none if a broker of Kafka's answers.</param>
/// <param name="Findings">What the managers find wrong with the topic and its brokers; null if they do not say.</param>
internal sealed record TopicMoves(Dictionary<int, OngoingReassignment> ByPartition, BrokerState[] Brokers, TopicFinding[]? Findings)
{
    /// <summary>Asks the managers through a broker, or through any one.</summary>
    public static async Task<TopicMoves> ReadAsync(StreamsRun run, string topic, int? broker, CancellationToken ct)
    {
        var request = new ListPartitionReassignmentsRequest { TimeoutMs = 30_000, ExplainTopic = topic };
        ListPartitionReassignmentsResponse answer = broker is { } id
            ? await run.AskAsync<ListPartitionReassignmentsResponse>(id, request, version: 0, ct)
            : await run.AskAsync<ListPartitionReassignmentsResponse>(request, version: 0, ct);
        StreamsRun.Check(answer.ErrorCode, answer.ErrorMessage, "the brokers");
        return new TopicMoves(
            answer.Topics.Where(t => t.Name == topic).SelectMany(static t => t.Partitions).ToDictionary(static p => p.Index),
            answer.Brokers,
            answer.IsExplained ? answer.Findings : null);
    }

    /// <summary>A clause about a broker's full or failed disk; null if its disk is fine.</summary>
    public string? DiskFaultOf(int broker) => Brokers.FirstOrDefault(b => b.Id == broker)?.DiskFault switch
    {
        "disk_full" => "whose disk is full",
        "disk_failed" => "whose disk has failed",
        _ => null,
    };

    /// <summary>Says of a partition from where to where it moves, why, how far it is and what it waits for.</summary>
    /// <param name="sizeOn">Its size on a broker; null if the broker does not answer.</param>
    public string Explain(MetadataPartition partition, Func<int, long?> sizeOn)
    {
        OngoingReassignment move = ByPartition[partition.Index];
        int[] waits = [.. move.Replicas.Except(move.RemovingReplicas).Except(partition.IsrNodes)];
        string where = move.AddingReplicas.Length == 0 ? $"leaves {WhyCommand.Brokers(move.RemovingReplicas)}"
            : move.RemovingReplicas.Length == 0 ? $"gets a copy on {WhyCommand.Brokers(move.AddingReplicas)}"
            : $"moves from {WhyCommand.Brokers(move.RemovingReplicas)} to {WhyCommand.Brokers(move.AddingReplicas)}";
        string why = move.Reason.Length > 0 ? $"because {move.Reason}" : "because an operator wants it";
        var progress = new List<string>();
        foreach (int broker in waits)
        {
            progress.Add(DiskFaultOf(broker) is { } fault ? $"it waits for broker {broker}, {fault}"
                : sizeOn(broker) is not { } copied ? $"it waits for broker {broker}, which does not answer"
                : sizeOn(partition.LeaderId) is not { } whole ? $"broker {broker} waits for a leader"
                : copied < whole
                ? $"broker {broker} has copied {ByteSizes.Format(copied)} of {ByteSizes.Format(whole)}"
                : $"broker {broker} has copied everything, and is about to come in");
        }
        return $"Partition {partition.Index} {where}, {why}{(progress.Count > 0 ? ": " + string.Join("; ", progress) : "")}.";
    }
}
