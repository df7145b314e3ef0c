using Grpc.Core;

namespace Skep.Manager.Control;

/// <summary>Reads compose files one at a time, so that they take at most one core and one file's memory.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class ComposeTurns
{
    public const int MaxCalls = 16;

    private readonly SemaphoreSlim _turn = new(1);
    private int _calls;

    public async Task<T> RunAsync<T>(Func<T> read, CancellationToken ct)
    {
        try
        {
            if (Interlocked.Increment(ref _calls) > MaxCalls)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"{MaxCalls} compose files are waiting to be read: try again"));
            }
            await _turn.WaitAsync(ct);
            try
            {
                // Handlers run on the sockets' threads, which must not block. A read that has started keeps its turn until it ends,
                // even if the caller leaves; the reader's limits bound that time.
                return await Task.Run(read, ct);
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }
}
