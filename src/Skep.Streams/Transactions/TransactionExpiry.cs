using Skep.V1;

namespace Skep.Streams.Transactions;

/// <summary>Decides which transactional ids to remove. It is pure.</summary>
internal static class TransactionExpiry
{
    private const int MaxAtOnce = 1_000;
    private const int CrowdedAbove = TransactionLimits.MaxIds / 10 * 9;
    private const long RetentionMs = 7 * TimeSpan.MillisecondsPerDay;
    private const long CrowdedRetentionMs = TimeSpan.MillisecondsPerHour;

    /// <summary>The ids that were unused for too long. Flink takes a new id per checkpoint, so a crowded table expires sooner.</summary>
    public static IEnumerable<TransactionalProducer> Of(TransactionTable table, long nowMs)
    {
        int excess = table.All.Count - CrowdedAbove;
        long oldest = nowMs - (excess > 0 ? CrowdedRetentionMs : RetentionMs);
        return table.All.Values
            .Where(e => e is { Open: null, Decided: null } && e.UpdatedMs < oldest)
            .OrderBy(static e => e.UpdatedMs)
            .Take(excess > 0 ? Math.Min(excess, MaxAtOnce) : MaxAtOnce);
    }
}
