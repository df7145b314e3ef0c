namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A lock with one holder at a time. Clients get it in the order in which they requested it. It is not reentrant: a client that acquires it
/// twice waits for itself.
/// </summary>
/// <param name="client">The client whose session holds the lock.</param>
/// <param name="path">The path of the lock: a znode, created when needed, with a child for each client that waits.</param>
/// <param name="grace">
/// How long the connection may be lost before <see cref="LockHandle.LostToken"/> is canceled; null for a third of the session timeout.
/// </param>
public sealed class DistributedLock(CoordinationClient client, string path, TimeSpan? grace = null)
{
    private readonly WaitingLine _line = new(client, path, grace);

    /// <summary>Waits for the lock. Canceling leaves the queue.</summary>
    public async Task<LockHandle> AcquireAsync(CancellationToken ct = default) =>
        (await _line.EnterAsync("lock-", default, WaitingLine.Predecessor, null, ct).ConfigureAwait(false))!;

    /// <summary>Waits for the lock, but no longer than <paramref name="patience"/>; zero means not to wait at all.</summary>
    /// <returns>Null if the lock was not free in time.</returns>
    public Task<LockHandle?> TryAcquireAsync(TimeSpan patience, CancellationToken ct = default) =>
        _line.EnterAsync("lock-", default, WaitingLine.Predecessor, patience, ct);
}
