using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A queue of clients: the ephemeral sequential children of a znode. Each client watches only the znode that it waits for, so a deletion
/// wakes one client and not all of them.
/// </summary>
internal sealed class WaitingLine(CoordinationClient client, string directory, TimeSpan? grace)
{
    /// <summary>
    /// Returns the znode that a client must wait for, given all znodes in order and the client's own position; null if it is the client's
    /// turn.
    /// </summary>
    public delegate string? Blocker(IReadOnlyList<string> line, int own);

    /// <summary>Waits for the znode directly before.</summary>
    public static string? Predecessor(IReadOnlyList<string> line, int own) => own == 0 ? null : line[own - 1];

    /// <summary>Enters the queue and waits for the client's turn.</summary>
    /// <param name="kind">The part of the znode's name before the number.</param>
    /// <param name="data">The znode's data.</param>
    /// <param name="blocker">Decides which znode to wait for.</param>
    /// <param name="timeout">How long to wait at most; null for no limit.</param>
    /// <param name="ct">Cancels the wait and leaves the queue.</param>
    /// <returns>Null if the timeout expired.</returns>
    public async Task<LockHandle?> EnterAsync(
        string kind, ReadOnlyMemory<byte> data, Blocker blocker, TimeSpan? timeout, CancellationToken ct)
    {
        using var late = new CancellationTokenSource(Timeout.InfiniteTimeSpan, client.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct);
        if (timeout > TimeSpan.Zero)
        {
            late.CancelAfter(timeout.Value);
        }
        CreatedNode? own = null;
        bool isTurn = false;
        try
        {
            do
            {
                isTurn = false;
                own = await OwnNode.CreateAsync(client, directory, kind, data, either.Token).ConfigureAwait(false);
                isTurn = await WaitAsync(own.Value, blocker, mayWait: timeout != TimeSpan.Zero, either.Token).ConfigureAwait(false);
            }
            // A place in the queue is lost with its session: enter again with the new one.
            while (own.Value.Stat.EphemeralOwner != client.SessionId);
            return isTurn ? new LockHandle(client, own.Value, grace) : null;
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            if (own is CreatedNode made && !isTurn)
            {
                _ = OwnNode.DeleteAsync(client, made.Path);
            }
        }
    }

    /// <summary>Returns the names of the waiting znodes, in order.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync(CancellationToken ct) =>
        Sorted((await client.GetChildrenAsync(directory, ct).ConfigureAwait(false)).Children);

    public static IReadOnlyList<string> Sorted(IEnumerable<string> names) => [.. names.OrderBy(Number, StringComparer.Ordinal)];

    private async Task<bool> WaitAsync(CreatedNode place, Blocker blocker, bool mayWait, CancellationToken ct)
    {
        string own = place.Path[(place.Path.LastIndexOf('/') + 1)..];
        while (true)
        {
            Task renewed = client.SessionRenewed;
            IReadOnlyList<string> line = await ReadAsync(ct).ConfigureAwait(false);
            int at = line.ToList().IndexOf(own);
            if (at < 0)
            {
                return place.Stat.EphemeralOwner != client.SessionId
                    ? false
                    : throw new CoordinationException(
                        ErrorCode.NoNode, place.Path, $"{place.Path} was deleted while it was waiting in the queue");
            }
            if (blocker(line, at) is not string before)
            {
                return true;
            }
            if (!mayWait)
            {
                return false;
            }
            using Watched<Stat?> there = await client.ExistsAndWatchAsync(OwnNode.Join(directory, before), ct).ConfigureAwait(false);
            if (there.Value is not null)
            {
                await OwnNode.WaitAsync(there.Changed, renewed, ct).ConfigureAwait(false);
            }
        }
    }

    private static string Number(string name) => name.Length > 10 ? name[^10..] : name;
}
