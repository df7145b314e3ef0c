using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Scheduling;

/// <summary>
/// The loop around <see cref="SchedulerCore"/>: receives changes, debounces them, and writes the decisions that are still valid.
/// </summary>
internal sealed partial class Scheduler(
    ClusterStore store, SharedFleet shared, TimeProvider time, ILogger<Scheduler> logger, int maxInFlight = Scheduler.MaxInFlight)
    : ManagerLoop(time, logger)
{
    /// <summary>
    /// Above the orchestrator's limit, so it matters only when many existing tasks need a node at once, as after an outage.
    /// </summary>
    public const int MaxInFlight = 2 * Orchestrator.MaxInFlight;

    private static readonly TimeSpan RetryDeferredAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryClaimsAfter = TimeSpan.FromSeconds(5);

    private readonly TaskWindow _window = new(maxInFlight, Docker.Swarmkit.V1.TaskState.Assigned);
    private long _preempted;

    private TimeSpan Now => Time.GetElapsedTime(0);

    protected override async Task RunAsync(CancellationToken ct)
    {
        shared.BeginLoading();
        var adopter = new VolumeAdopter(store, Logger);
        ((SchedulerCore core, ReturningNodes returning), StoreSubscription subscription) = store.LoadAndSubscribe(view =>
        {
            adopter.Load(view);
            _window.Load(view, Time.GetUtcNow());
            return (SchedulerCore.From(view), new ReturningNodes(view.List<Docker.Swarmkit.V1.Node>()));
        });
        using var meter = new Meter("Skep");
        meter.CreateObservableGauge(
            "skep.volumes.waiting_tasks", () => core.WaitingForVolumes, description: "Tasks waiting for the node that holds their volume");
        meter.CreateObservableCounter("skep.shares.preempted_tasks", () => _preempted, description: "Tasks stopped for another share");
        subscription.Filter = static change => change.Object is SwarmTask or Node or Service or Network or Resource;
        using (subscription)
        {
            shared.Set(core.Fleet);
            try
            {
                var debounce = new Debounce(Time);
                await RoundAsync(core, adopter, debounce, ct);
                while (await NextRoundAsync(core, adopter, returning, subscription.Commits, debounce, ct))
                {
                    await RoundAsync(core, adopter, debounce, ct);
                }
            }
            finally
            {
                shared.Set(null);
            }
        }
    }

    // Processes changes until a round is due. False when the subscription has ended.
    private async Task<bool> NextRoundAsync(
        SchedulerCore core,
        VolumeAdopter adopter,
        ReturningNodes returning,
        ChannelReader<StoreCommit> commits,
        Debounce debounce,
        CancellationToken ct)
    {
        TimeSpan? retryAt = core.Waiting == 0 ? null
            : core.HasDeferred ? Now + RetryDeferredAfter
            : core.HasOpenClaims ? Now + RetryClaimsAfter
            : null;
        while (true)
        {
            TimeSpan began = Now;
            while (commits.TryRead(out StoreCommit? commit))
            {
                Note(core, adopter, commit.Changes.Where(change => !returning.Delay(change, core.Waiting > 0, Now)), debounce);
                if (debounce.IsPending && debounce.Left <= TimeSpan.Zero && Now - began >= Debounce.Gap)
                {
                    break;
                }
            }
            if (returning.TakeDue(Now) is [_, ..] returned)
            {
                Note(core, adopter, returned, debounce);
            }
            if ((debounce.IsPending && debounce.Left <= TimeSpan.Zero) || retryAt <= Now)
            {
                return true;
            }
            TimeSpan? left = (retryAt < returning.DueAt ? retryAt : returning.DueAt ?? retryAt) - Now;
            if (debounce.IsPending && (left is null || debounce.Left < left))
            {
                left = debounce.Left;
            }
            if (left <= TimeSpan.Zero)
            {
                continue;
            }
            using var timer = new CancellationTokenSource(left ?? Timeout.InfiniteTimeSpan, Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
            try
            {
                if (!await commits.WaitToReadAsync(either.Token))
                {
                    return false;
                }
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                if (debounce.IsPending)
                {
                    return true;
                }
            }
        }
    }

    private void Note(SchedulerCore core, VolumeAdopter adopter, IEnumerable<StoreChange> changes, Debounce debounce)
    {
        DateTimeOffset now = Time.GetUtcNow();
        bool again = false;
        lock (shared.Gate)
        {
            foreach (StoreChange change in changes)
            {
                again |= core.Note(change, now) | adopter.Note(change);
                _window.Note(change, now);
            }
        }
        shared.NoteChange();
        if (again)
        {
            debounce.Touch();
        }
    }

    private async Task RoundAsync(SchedulerCore core, VolumeAdopter adopter, Debounce debounce, CancellationToken ct)
    {
        debounce.Clear();
        foreach (StoredVolume volume in await adopter.RunAsync(Time.GetUtcNow().ToTimestamp(), ct))
        {
            core.Volumes.PutRecord(volume);
        }
        if (core.Waiting == 0)
        {
            debounce.Unplaced = 0;
            return;
        }
        debounce.NoteWork(core.Waiting);
        long started = Time.GetTimestamp();
        List<Decision> decisions;
        lock (shared.Gate)
        {
            if (shared.AwaitsRelease)
            {
                debounce.Touch();
                return;
            }
            decisions = core.Decide(Time.GetUtcNow(), _window.BudgetAt(Time.GetUtcNow()));
        }
        shared.NoteChange();
        debounce.Unplaced = core.Waiting;
        if (decisions.Count == 0)
        {
            return;
        }
        double decidingMs = Time.GetElapsedTime(started).TotalMilliseconds;
        var now = Timestamp.FromDateTimeOffset(Time.GetUtcNow());
        var stale = new List<Decision>();
        var forVolumes = new List<Decision>();
        await store.BatchAsync(
            decisions,
            (tx, decision) =>
            {
                if (!decision.TryWrite(tx, now))
                {
                    stale.Add(decision);
                }
                else if (decision.Volume is not null)
                {
                    forVolumes.Add(decision);
                }
                else
                {
                    _window.Put(tx.Get<SwarmTask>(decision.Task.Id)!, now.ToDateTimeOffset());
                }
            },
            ct);
        if (stale.Count > 0)
        {
            lock (shared.Gate)
            {
                stale.ForEach(core.TakeBack);
            }
            // The change that made them stale is still in the queue.
            debounce.Touch();
        }
        foreach (Decision decision in decisions.Where(d => d.PreemptedFor is not null && !stale.Contains(d)))
        {
            _preempted++;
            LogPreempted(Logger, ObjectNames.ServiceAndSlot(decision.Task), ObjectNames.ServiceAndSlot(decision.PreemptedFor!));
        }
        forVolumes.ForEach(d => LogWaitsForVolume(Logger, ObjectNames.ServiceAndSlot(d.Task), d.Volume!.Summary, AdviceFor(d)));
        LogRound(Logger, decisions.Count, stale.Count, decidingMs);
    }

    // A restore would discard what the other members have, and only the explanation knows whether they are healthy.
    private static string AdviceFor(Decision waiting) => SkepLabels.Of(waiting.Task).HasReplicatedVolumes
        ? $"See swarmctl service why {waiting.Task.ServiceAnnotations.Name}"
        : waiting.Volume!.Advice;

    [LoggerMessage(
        EventId = 1111,
        Level = LogLevel.Debug,
        Message = "Scheduler wrote {Count} decisions made in {DecidingMs} ms; {Stale} were stale and will be retried")]
    private static partial void LogRound(ILogger logger, int count, int stale, double decidingMs);

    [LoggerMessage(EventId = 1112, Level = LogLevel.Warning, Message = "Task {Task} is preempted for task {Waiting} of another share")]
    private static partial void LogPreempted(ILogger logger, string task, string waiting);

    [LoggerMessage(EventId = 1120, Level = LogLevel.Warning, Message = "Task {Task} waits: {Reason}. {Advice}")]
    private static partial void LogWaitsForVolume(ILogger logger, string task, string reason, string advice);
}
