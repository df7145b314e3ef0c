using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>Runs a task for each mirror, and restarts it when the mirror's spec changes.</summary>
internal sealed class MirrorLoop : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public MirrorLoop(Func<IEnumerable<MirrorInfo>> mirrors, Workers<MirrorSpec> workers, TimeProvider time) =>
        _running = RunAsync(mirrors, workers, time);

    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync(Func<IEnumerable<MirrorInfo>> mirrors, Workers<MirrorSpec> workers, TimeProvider time)
    {
        while (!_stopping.IsCancellationRequested)
        {
            workers.Keep([.. mirrors().Select(static m => m.Spec)]);
            await Task.Delay(Period, time, _stopping.Token).Quietly();
        }

        await workers.DisposeAsync();
    }
}
