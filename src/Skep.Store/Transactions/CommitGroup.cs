using Skep.Store.Tables;

namespace Skep.Store.Transactions;

/// <summary>Transactions that share one sync. Each sees the changes of those before it, and becomes a log entry of its own.</summary>
/// <param name="version">The version of the committed tables.</param>
internal sealed class CommitGroup(StoreTables committed, ulong version, int format)
{
    // Lookups by name and by index scan the group's changes, so their number is limited.
    private const int MaxChanges = 512;
    private const int MaxBytes = 1024 * 1024;

    private readonly WriteTransaction _pending = new(committed, committed, default);

    public List<GroupedTransaction> Transactions { get; } = [];

    public bool IsFull => _pending.ChangeCount >= MaxChanges || _pending.SizeBytes >= MaxBytes;

    public WriteTransaction Begin(DateTimeOffset now) => new(committed, Transactions.Count == 0 ? committed : _pending, now);

    /// <exception cref="StoreException">The transaction is too large.</exception>
    public void Add(WriteTransaction tx, bool encode)
    {
        if (tx.ChangeCount > ClusterStore.MaxChanges || tx.SizeBytes > ClusterStore.MaxTransactionBytes)
        {
            throw new StoreException(
                StoreErrorKind.TooLarge,
                $"a transaction of {tx.ChangeCount} changes and {tx.SizeBytes} bytes is over the limit of {ClusterStore.MaxChanges} "
                + $"changes and {ClusterStore.MaxTransactionBytes} bytes; split it");
        }
        if (tx is { ChangeCount: 0, UpgradesFormat: false })
        {
            return;
        }
        Transactions.Add(new(tx, encode ? tx.Encode(format) : []));

        // The log assigns the index later, and it is at least this. No reader has seen such a version, so a later transaction that
        // updates one of these objects from the committed state is out of sequence.
        _pending.Include(tx, version + (ulong)Transactions.Count);
    }
}

/// <summary>A transaction and its log entry, which is empty in a store without a log.</summary>
internal sealed record GroupedTransaction(WriteTransaction Changes, byte[] Entry);
