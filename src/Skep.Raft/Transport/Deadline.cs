namespace Skep.Raft.Transport;

/// <summary>A deadline for an operation with a peer.</summary>
internal static class Deadline
{
    /// <exception cref="IOException">The deadline expired.</exception>
    /// <exception cref="OperationCanceledException">It was canceled.</exception>
    public static async Task KeepAsync(Func<CancellationToken, ValueTask> action, TimeSpan time, TimeProvider clock, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(time, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            await action(either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new IOException($"the peer was silent for {time.TotalSeconds} s");
        }
    }
}
