using Microsoft.Extensions.Logging;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Dispatch;

/// <summary>Wakes the assignment streams of this manager's agents. It runs on every manager.</summary>
public sealed class AssignmentFeeds(ClusterStore store, DispatcherOptions options, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    internal FeedRouter Router { get; } = new(FeedInterest.Tasks, options.AssignmentBatch);

    protected override async Task RunAsync(CancellationToken ct)
    {
        using StoreSubscription subscription = store.Subscribe();
        Router.ResyncAll();
        await foreach (StoreCommit commit in subscription.Commits.ReadAllAsync(ct))
        {
            Router.Route(commit);
        }
    }
}
