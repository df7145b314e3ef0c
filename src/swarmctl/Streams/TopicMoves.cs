using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;

namespace Swarmctl.Streams;

/// <summary>A topic's ongoing reassignments, and the managers' view of the brokers.</summary>
/// <param name="Brokers">The brokers; empty if Apache Kafka responds.</param>
/// <param name="Findings">The managers' findings about the topic and its brokers; null if they report none.</param>
internal sealed record TopicMoves(Dictionary<int, OngoingReassignment> ByPartition, BrokerState[] Brokers, TopicFinding[]? Findings)
{
    /// <summary>Queries the managers through the given broker, or through any broker.</summary>
    public static async Task<TopicMoves> ReadAsync(StreamsRun run, string topic, int? broker, CancellationToken ct)
    {
        var request = new ListPartitionReassignmentsRequest { TimeoutMs = 30_000, ExplainTopic = topic };
        ListPartitionReassignmentsResponse response = broker is { } id
            ? await run.Kafka.SendAsync<ListPartitionReassignmentsResponse>(id, request, version: 0, ct)
            : await run.Kafka.SendAsync<ListPartitionReassignmentsResponse>(request, version: 0, ct);
        KafkaErrors.ThrowIfError(response.ErrorCode, response.ErrorMessage, "the brokers");
        return new TopicMoves(
            response.Topics.Where(t => t.Name == topic).SelectMany(static t => t.Partitions).ToDictionary(static p => p.Index),
            response.Brokers,
            response.IsExplained ? response.Findings : null);
    }

    /// <summary>A clause about a broker's full or failed disk; null if its disk is fine.</summary>
    public string? DiskFaultOf(int broker) => Brokers.FirstOrDefault(b => b.Id == broker)?.DiskFault switch
    {
        "disk_full" => "whose disk is full",
        "disk_failed" => "whose disk has failed",
        _ => null,
    };

    /// <summary>Describes a reassignment: source, target, reason and progress.</summary>
    /// <param name="sizeOn">Its size on a broker; null if the broker does not respond.</param>
    public string Explain(MetadataPartition partition, Func<int, long?> sizeOn)
    {
        OngoingReassignment move = ByPartition[partition.Index];
        int[] waits = [.. move.Replicas.Except(move.RemovingReplicas).Except(partition.IsrNodes)];
        string where = move.AddingReplicas.Length == 0 ? $"leaves {WhyCommand.Brokers(move.RemovingReplicas)}"
            : move.RemovingReplicas.Length == 0 ? $"gets a replica on {WhyCommand.Brokers(move.AddingReplicas)}"
            : $"moves from {WhyCommand.Brokers(move.RemovingReplicas)} to {WhyCommand.Brokers(move.AddingReplicas)}";
        string why = move.Reason.Length > 0 ? $"because {move.Reason}" : "because an operator requested it";
        var progress = new List<string>();
        foreach (int broker in waits)
        {
            progress.Add(DiskFaultOf(broker) is { } fault ? $"waiting for broker {broker}, {fault}"
                : sizeOn(broker) is not { } copied ? $"waiting for broker {broker}, which does not respond"
                : sizeOn(partition.LeaderId) is not { } whole ? $"broker {broker} is waiting for a leader"
                : copied < whole
                ? $"broker {broker} has copied {ByteSizes.Format(copied)} of {ByteSizes.Format(whole)}"
                : $"broker {broker} has caught up, and is about to join the in-sync replicas");
        }
        return $"Partition {partition.Index} {where}, {why}{(progress.Count > 0 ? ": " + string.Join("; ", progress) : "")}.";
    }
}
