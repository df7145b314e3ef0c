using Microsoft.Extensions.Logging;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Dispatch;

/// <summary>Wakes the assignment streams of this manager's agents. It runs on every manager.</summary>
public sealed class AssignmentFeeds(ClusterStore store, DispatcherOptions options, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    private static readonly TimeSpan TimerRounding = TimeSpan.FromMilliseconds(1);

    internal FeedRouter Router { get; } = new(FeedInterest.Tasks, options.AssignmentBatch);

    private TimeSpan Now => Time.GetElapsedTime(0);

    protected override async Task RunAsync(CancellationToken ct)
    {
        using StoreSubscription subscription = store.Subscribe();
        subscription.Filter = static change => change.Object is SwarmTask;
        Router.ResyncAll();
        while (true)
        {
            Task<bool> next = subscription.Commits.WaitToReadAsync(ct).AsTask();
            for (TimeSpan? wait = Router.WakeDue(Now); wait is not null && !next.IsCompleted; wait = Router.WakeDue(Now))
            {
                await ((Task)next).WaitAsync(wait.Value + TimerRounding, Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ct.ThrowIfCancellationRequested();
            }
            if (!await next)
            {
                return;
            }
            if (subscription.Commits.TryRead(out StoreCommit? commit))
            {
                Router.Route(commit, Now);
            }
        }
    }
}
