using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Allocation;

/// <summary>
/// Runs <see cref="AllocatorCore"/> on the store's changes. It writes immediately, because tasks wait for their addresses; changes that
/// arrive during a write form the next batch.
/// </summary>
internal sealed partial class Allocator(ClusterStore store, TimeProvider time, ILogger<Allocator> logger) : ManagerLoop(time, logger)
{
    protected override async Task RunAsync(CancellationToken ct)
    {
        (AllocatorCore core, StoreSubscription subscription) = store.LoadAndSubscribe(AllocatorCore.From);
        using (subscription)
        {
            await AllocateAsync(core, ct);
            while (await subscription.Commits.WaitToReadAsync(ct))
            {
                bool again = false;
                while (subscription.Commits.TryRead(out StoreCommit? commit))
                {
                    foreach (StoreChange change in commit.Changes)
                    {
                        again |= core.Note(change);
                    }
                }
                if (again)
                {
                    await AllocateAsync(core, ct);
                }
            }
        }
    }

    private async Task AllocateAsync(AllocatorCore core, CancellationToken ct)
    {
        List<Allocation> allocations = core.Decide();
        if (allocations.Count == 0)
        {
            return;
        }
        var now = Timestamp.FromDateTimeOffset(Time.GetUtcNow());
        int stale = 0;
        await store.BatchAsync(
            allocations,
            (tx, allocation) =>
            {
                if (!allocation.TryWrite(tx, now))
                {
                    // The change that made it out of date is among those still to be processed.
                    core.TakeBack(allocation);
                    stale++;
                }
            },
            ct);
        LogRound(Logger, allocations.Count, stale);
    }

    [LoggerMessage(
        EventId = 1231,
        Level = LogLevel.Debug,
        Message = "Allocator wrote {Count} allocations; {Stale} were based on stale objects and will be retried")]
    private static partial void LogRound(ILogger logger, int count, int stale);
}
