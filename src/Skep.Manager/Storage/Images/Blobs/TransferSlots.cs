using Grpc.Core;

namespace Skep.Manager.Images;

/// <summary>Limits concurrent transfers. Further ones wait for a bounded time.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class TransferSlots(int max, string what, TimeProvider time)
{
    private readonly SemaphoreSlim _free = new(max, max);

    /// <exception cref="RpcException">Unavailable: no slot became free in time.</exception>
    public async Task<Slot> TakeAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(ImageLimits.StallTimeout / 2, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            await _free.WaitAsync(ending.Token);
            return new(_free);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"this manager is busy with {max} {what}: try again"));
        }
    }

    public readonly struct Slot(SemaphoreSlim free) : IDisposable
    {
        public void Dispose() => free.Release();
    }
}
