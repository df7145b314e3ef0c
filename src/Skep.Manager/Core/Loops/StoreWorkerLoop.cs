using Microsoft.Extensions.Logging;
using Skep.Store;

namespace Skep.Manager.Loops;

/// <summary>Runs a <see cref="StoreWorker"/> on the store's commits and on a timer.</summary>
internal abstract class StoreWorkerLoop(ClusterStore store, StoreWorker worker, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    // Longer waits are split, because timers have a maximum duration.
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    protected override async Task RunAsync(CancellationToken ct)
    {
        (_, StoreSubscription subscription) = store.LoadAndSubscribe(view =>
        {
            worker.Load(view);
            return 0;
        });
        subscription.Filter = worker.Concerns;
        using (subscription)
        {
            Task<bool>? more = null;
            while (true)
            {
                await worker.StepAsync(ct);
                more ??= subscription.Commits.WaitToReadAsync(ct).AsTask();
                await WaitAsync(more, ct);
                if (!more.IsCompleted)
                {
                    continue;
                }
                if (!await more)
                {
                    return;
                }
                more = null;
                while (subscription.Commits.TryRead(out StoreCommit? commit))
                {
                    worker.Observe(commit);
                }
            }
        }
    }

    private async Task WaitAsync(Task commits, CancellationToken ct)
    {
        if (worker.NextWake is not { } wake)
        {
            await Task.WhenAny(commits);
            return;
        }
        TimeSpan wait = wake - Time.GetUtcNow();
        if (wait <= TimeSpan.Zero || commits.IsCompleted)
        {
            return;
        }
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny(commits, Task.Delay(wait < MaxWait ? wait : MaxWait, Time, timer.Token));
        await timer.CancelAsync();
    }
}
