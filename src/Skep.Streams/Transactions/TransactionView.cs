using Skep.V1;

namespace Skep.Streams.Transactions;

/// <summary>A transactional id in Kafka's terms, where it has at most one transaction: the oldest that is not complete.</summary>
/// <param name="MissingMarkers">The partitions that still lack the marker of its decided transaction.</param>
internal sealed record TransactionView(TransactionalProducer Entry, IReadOnlyList<PartitionKey> MissingMarkers)
{
    /// <summary>All of Kafka's states. The last two never occur here.</summary>
    public static readonly string[] States =
        ["Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "PrepareEpochFence", "Dead"];

    public string State =>
        MissingMarkers.Count > 0 ? (Entry.Decided.IsCommit ? "PrepareCommit" : "PrepareAbort")
        : Entry.Open is not null ? "Ongoing"
        : Entry.HasWasCommitted ? (Entry.WasCommitted ? "CompleteCommit" : "CompleteAbort")
        : "Empty";

    /// <summary>null if no transaction is in progress.</summary>
    public long? StartMs => MissingMarkers.Count > 0 ? Entry.Decided.StartMs : Entry.Open?.StartMs;

    public IReadOnlyList<PartitionKey> Partitions => MissingMarkers.Count > 0 ? MissingMarkers : Entry.Open?.Partitions ?? [];
}
