using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Endpoints;

/// <summary>
/// The epoch of the table's versions. The store's index decreases when a backup is restored, when a manager that was behind is forced to
/// continue alone, and when a state directory is replaced by an older copy. The last case leaves no trace, and neither does a recovery by
/// release 0.2.0, so every leader starts a new epoch before it sends a table.
/// </summary>
internal static class EndpointEpoch
{
    private const string Key = "current";

    private static readonly StoredKind<EndpointVersion> Stored = new("skep.endpoint-epoch.v1", EndpointVersion.Parser);

    /// <summary>
    /// Commits a new epoch, which also proves that this manager is the leader and that its store is up to date. The stored epoch orders
    /// leaders whatever their clocks say. The clock orders the new epoch after those that a recovery has lost.
    /// </summary>
    /// <exception cref="StoreException">It was not committed.</exception>
    public static async Task<ulong> AdvanceAsync(ClusterStore store, TimeProvider time, CancellationToken ct)
    {
        ulong epoch = 0;
        await store.UpdateAsync(
            tx =>
            {
                epoch = Math.Max((Stored.Find(tx, Key)?.Epoch ?? 0) + 1, (ulong)Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds()));
                Stored.Put(tx, Key, new() { Epoch = epoch });
            },
            ct);
        return epoch;
    }
}
