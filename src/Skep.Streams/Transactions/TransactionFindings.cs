using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Transactions;

/// <summary>Names the transactions that hold consumers back. It is pure.</summary>
internal static class TransactionFindings
{
    /// <summary>Markers take longer than this only if a partition stays unavailable after a leader election.</summary>
    public const long StuckAfterMs = 15_000;

    private const long LongAfterMs = 3_000;
    private const int MaxNames = 5;

    /// <summary>The findings about one topic, or about the cluster. An open transaction is no fault, so only its topics list it.</summary>
    public static IEnumerable<(string Kind, string Text)> Of(
        IEnumerable<TransactionView> active, StreamsMetadata metadata, Topic? only, long nowMs)
    {
        bool IsWanted(PartitionKey key) => only is null || Wire.Id(key.Topic) == only.Id;
        foreach ((TransactionalProducer entry, IReadOnlyList<PartitionKey> missing) in active.OrderBy(static t => t.StartMs))
        {
            PartitionKey[] written = [.. entry.Open?.Partitions.Where(IsWanted) ?? []];
            PartitionKey[] consumed = [.. (entry.Open?.Groups ?? []).SelectMany(static g => g.Offsets)
                .Select(static o => new PartitionKey { Topic = o.Topic, Index = o.Index }).Where(IsWanted)];
            if (missing.Count > 0 && nowMs - entry.Decided.DecidedMs >= StuckAfterMs && (missing.Any(IsWanted) || written.Length > 0))
            {
                yield return ("stuck_transaction",
                    $"Transaction {entry.Id} was {(entry.Decided.IsCommit ? "committed" : "aborted")} "
                    + $"{(nowMs - entry.Decided.DecidedMs) / 1000} s ago, but its marker cannot be written to {Names(metadata, missing)}. "
                    + "Its producer and read_committed consumers wait until these partitions accept writes again.");
            }
            else if (only is not null && missing.Count == 0 && written.Length + consumed.Length > 0
                && nowMs - entry.Open!.StartMs is >= LongAfterMs and var age)
            {
                string held = written.Length > 0 ? $"read_committed consumers of {Names(metadata, written)}"
                    : $"consumers that need its offsets of {Names(metadata, consumed)}";
                yield return ("open_transaction",
                    $"Transaction {entry.Id} has been open for {age / 1000} s, and holds back {held}. It times out in "
                    + $"{Math.Max(0, entry.TimeoutMs - age) / 1000} s. "
                    + $"If its producer is gone: swarmctl streams transaction abort {entry.Id}");
            }
        }
    }

    public static string Names(StreamsMetadata metadata, IReadOnlyList<PartitionKey> partitions) =>
        string.Join(", ", partitions.Take(MaxNames).Select(p => $"{metadata.Find(Wire.Id(p.Topic))?.Name ?? "(deleted)"}-{p.Index}"))
        + (partitions.Count > MaxNames ? $" and {partitions.Count - MaxNames} more" : "");
}
