namespace Skep.Raft.Transport;

/// <summary>
/// Opens a stream to a member at one of its addresses. An address that does not respond must not hold up the next one, so each is tried a
/// moment after the one before, or as soon as that has failed. The first stream wins.
/// </summary>
internal static class PeerDialer
{
    /// <summary>The time after which the next address is tried, too.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    /// <summary>The timeout for one address.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <param name="member">The member to reach.</param>
    /// <param name="addresses">Its addresses; records those that lead to another member.</param>
    /// <param name="dial">Opens a stream to a member at the address given, authenticated both ways.</param>
    /// <returns>The stream, and its address.</returns>
    /// <exception cref="IOException">It is unreachable; the message lists each address and its error.</exception>
    /// <exception cref="OperationCanceledException">It was canceled.</exception>
    public static async Task<(Stream Stream, string Address)> RunAsync(
        ulong member,
        PeerAddresses addresses,
        Func<RaftMember, CancellationToken, Task<Stream>> dial,
        TimeProvider time,
        CancellationToken ct)
    {
        long NowMs() => (long)time.GetElapsedTime(0).TotalMilliseconds;
        var left = new Queue<string>(addresses.Of(member, NowMs()));
        var failures = new List<string>();
        var attempts = new List<Attempt>();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            while (left.Count > 0 || attempts.Count > 0)
            {
                if (left.TryDequeue(out string? next))
                {
                    attempts.Add(new(next, DialAsync(dial, new RaftMember(member, next), time, ending.Token)));
                }

                if (await FirstAsync(attempts, left.Count > 0, time, ct) is not { } ended)
                {
                    continue;
                }

                attempts.Remove(ended);
                try
                {
                    return (await ended.Task, ended.Address);
                }
                catch (Exception e) when (!ct.IsCancellationRequested)
                {
                    failures.Add($"{ended.Address}: {e.Message}");
                    if (e is OtherMemberException)
                    {
                        addresses.Miss(member, ended.Address, NowMs());
                    }
                }
            }
        }
        finally
        {
            await ending.CancelAsync();
            attempts.ForEach(static a => _ = CloseAsync(a.Task));
        }

        throw new IOException(failures.Count > 0 ? string.Join("; ", failures) : "none of its addresses is known");
    }

    // A synchronous exception counts as a failed attempt too.
    private static async Task<Stream> DialAsync(
        Func<RaftMember, CancellationToken, Task<Stream>> dial, RaftMember member, TimeProvider time, CancellationToken ct)
    {
        Stream? stream = null;
        await Deadline.KeepAsync(async t => stream = await dial(member, t), Timeout, time, ct);
        return stream!;
    }

    /// <returns>The attempt that ended; null when it is time for the next.</returns>
    private static async Task<Attempt?> FirstAsync(List<Attempt> attempts, bool hasNext, TimeProvider time, CancellationToken ct)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var headStart = Task.Delay(hasNext ? HeadStart : System.Threading.Timeout.InfiniteTimeSpan, time, waiting.Token);
        Task first = await Task.WhenAny([.. attempts.Select(static a => a.Task), headStart]);
        await waiting.CancelAsync();
        ct.ThrowIfCancellationRequested();
        return attempts.Find(a => a.Task == first);
    }

    private static async Task CloseAsync(Task<Stream> attempt)
    {
        try
        {
            await (await attempt).DisposeAsync();
        }
        catch (Exception)
        {
            // It was not needed any more.
        }
    }

    private sealed record Attempt(string Address, Task<Stream> Task);
}
