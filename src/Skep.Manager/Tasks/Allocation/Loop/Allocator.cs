using System.Diagnostics.Metrics;
using Docker.Swarmkit.V1;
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
    private volatile HashSet<string> _exhausted = [];

    protected override async Task RunAsync(CancellationToken ct)
    {
        (AllocatorCore core, StoreSubscription subscription) = store.LoadAndSubscribe(AllocatorCore.From);
        _exhausted = [];
        using var meter = new Meter("Skep");
        meter.CreateObservableGauge(
            "skep.networks.exhausted_subnets", () => _exhausted.Count, description: "Subnets without a free address for a waiting task");
        subscription.Filter = static change => change.Object is not (Config or Secret);
        using (subscription)
        {
            await AllocateAsync(core, ct);
            Report(core.Exhausted);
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
                Report(core.Exhausted);
            }
        }
    }

    private void Report(HashSet<string> exhausted)
    {
        (HashSet<string> logged, _exhausted) = (_exhausted, exhausted);
        foreach (string error in exhausted.Except(logged))
        {
            LogExhausted(Logger, error);
        }
    }

    [LoggerMessage(EventId = 7150, Level = LogLevel.Warning, Message = "Tasks wait for addresses: {Error}")]
    private static partial void LogExhausted(ILogger logger, string error);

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
