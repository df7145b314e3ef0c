namespace Skep.Store;

/// <summary>Makes a transaction durable and agreed before the store applies it.</summary>
public interface IProposer
{
    /// <summary>
    /// The term in which this member may write, when what it has applied is all that was committed before: a transaction is made
    /// from that and holds in that term only.
    /// </summary>
    /// <exception cref="StoreException">This member does not lead.</exception>
    ValueTask<ulong> BeginAsync();

    /// <summary>
    /// Commits encoded transactions as consecutive entries and, before it completes, has them applied to the store through
    /// <see cref="ClusterStore.Apply"/>. None is ever committed without those before it.
    /// </summary>
    /// <param name="transactions">Never changed again: the log keeps them for members that are behind.</param>
    /// <param name="term">What <see cref="BeginAsync"/> gave before the transactions were made.</param>
    /// <returns>The index of the last transaction in the log.</returns>
    /// <exception cref="StoreException">The transactions were not committed, or nobody knows how many were.</exception>
    Task<ulong> ProposeAsync(byte[][] transactions, ulong term);
}
