using System.Runtime.CompilerServices;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A lock that a limited number of clients can hold at the same time. The others wait in a queue, and only the first of them watches the
/// holders.
/// </summary>
/// <param name="client">The client whose session holds a lease.</param>
/// <param name="path">The path of the semaphore: a parent znode that is created when needed.</param>
/// <param name="leases">How many clients may hold it at the same time. All clients must use the same number.</param>
/// <param name="grace">The same as for <see cref="DistributedLock"/>.</param>
public sealed class DistributedSemaphore(CoordinationClient client, string path, int leases, TimeSpan? grace = null)
{
    private readonly DistributedLock _first = new(client, OwnNode.Join(path, "line"));
    private readonly string _directory = OwnNode.Join(path, "leases");

    /// <summary>Waits for a free lease.</summary>
    public async Task<LockHandle> AcquireAsync(CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(leases, 1);
        // Only the first client in the queue may take a lease, so the number of holders cannot rise while it waits.
        LockHandle first = await _first.AcquireAsync(ct).ConfigureAwait(false);
        await using ConfiguredAsyncDisposable leaving = first.ConfigureAwait(false);
        CreatedNode own = await OwnNode.CreateAsync(client, _directory, "lease-", default, ct).ConfigureAwait(false);
        bool isHeld = false;
        try
        {
            while (!isHeld)
            {
                Task renewed = client.SessionRenewed;
                using Watched<NodeChildren> held = await client.GetChildrenAndWatchAsync(_directory, ct).ConfigureAwait(false);
                isHeld = WaitingLine.Sorted(held.Value.Children).Take(leases).Contains(own.Path[(own.Path.LastIndexOf('/') + 1)..]);
                if (own.Stat.EphemeralOwner != client.SessionId)
                {
                    // The session expired, and with it the place in the queue: start again.
                    return await AcquireAsync(ct).ConfigureAwait(false);
                }
                if (!isHeld)
                {
                    await OwnNode.WaitAsync(held.Changed, renewed, ct).ConfigureAwait(false);
                }
            }
            return new LockHandle(client, own, grace);
        }
        finally
        {
            if (!isHeld)
            {
                _ = OwnNode.DeleteAsync(client, own.Path);
            }
        }
    }
}
