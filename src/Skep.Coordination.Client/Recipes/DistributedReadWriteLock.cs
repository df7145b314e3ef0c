namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A lock that either many clients hold to read or one client holds to write. Clients get it in the order in which they requested it: a
/// reader does not overtake a waiting writer.
/// </summary>
/// <inheritdoc cref="DistributedLock"/>
public sealed class DistributedReadWriteLock(CoordinationClient client, string path, TimeSpan? grace = null)
{
    private const string Write = "-write-";
    private readonly WaitingLine _line = new(client, path, grace);

    /// <summary>Waits for the lock to read.</summary>
    public async Task<LockHandle> AcquireReadAsync(CancellationToken ct = default) =>
        (await _line.EnterAsync("read-", default, WriterBefore, null, ct).ConfigureAwait(false))!;

    /// <summary>Waits for the lock to write.</summary>
    public async Task<LockHandle> AcquireWriteAsync(CancellationToken ct = default) =>
        (await _line.EnterAsync("write-", default, WaitingLine.Predecessor, null, ct).ConfigureAwait(false))!;

    private static string? WriterBefore(IReadOnlyList<string> line, int own)
    {
        for (int i = own - 1; i >= 0; i--)
        {
            if (line[i].Contains(Write, StringComparison.Ordinal))
            {
                return line[i];
            }
        }
        return null;
    }
}
