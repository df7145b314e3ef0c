using Docker.Swarmkit.V1;
using static Skep.Specs.TaskTimes;
using HealthState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Specs.Convergence;

/// <summary>
/// The one rule for how a service fares. Deployments, <c>--detach=false</c>, <c>why</c>, lists, revisions, canaries, metrics and alerts
/// all start here, and add only how long they wait and what they do. It does not depend on the time, so it can be cached. Pure.
/// </summary>
public sealed class ServiceHealth
{
    /// <summary>A crash loop is a failed task, its replacement and the replacement of that.</summary>
    public const int CrashLoopFailures = 3;

    // A slot has recovered when its task has run this long, and three times as long as any that failed.
    private static readonly TimeSpan MinRecovery = TimeSpan.FromMinutes(1);

    // Replicas that run to completion do not all end at the same moment.
    private static readonly TimeSpan MaxSpreadOfExits = TimeSpan.FromMinutes(1);

    private readonly ServiceSnapshot _snapshot;

    private ServiceHealth(ServiceSnapshot snapshot)
    {
        (_snapshot, View) = (snapshot, new(snapshot));
        (State, Cause) = Conclude();
    }

    public ProgressView View { get; }

    public HealthState State { get; }

    /// <summary>The first task that fails or cannot start; null if the state has another cause.</summary>
    public SwarmTask? Cause { get; }

    /// <summary>The first slot that only another change can repair; null if there is none.</summary>
    public SlotProgress? Failure => FindSlot(SlotState.GivenUp) ?? View.Slots.FirstOrDefault(static s => s.State == SlotState.Differs);

    /// <summary>Whether all slots have the current spec and are done, and no update is in progress.</summary>
    public bool IsReady => View.IsConverged && !_snapshot.Service.HasUnfinishedUpdate();

    /// <summary>Whether it should serve, and no task runs.</summary>
    public bool IsDown => !View.RunsToCompletion && !View.IsStopped && View.Serving == 0 && (View.Wanted > 0 || View.IsGlobal);

    public static ServiceHealth Evaluate(ServiceSnapshot snapshot) => new(snapshot);

    /// <summary>Whether it is ready, and each running task has outlasted a monitor period.</summary>
    public bool IsReadyFor(TimeSpan monitor, DateTimeOffset now) =>
        IsReady && View.Slots.All(slot => slot.Task.Status.State != TaskState.Running || now - ReportedAt(slot.Task) >= monitor);

    /// <summary>The first slot whose task has exited with 0 so long ago that the other replicas are not about to follow.</summary>
    public SlotProgress? FindEarlyExit(DateTimeOffset now) => _snapshot.Service.HasUnfinishedUpdate() ? null
        : View.Slots.FirstOrDefault(slot => slot.State == SlotState.ExitedEarly && now - ReportedAt(slot.Task) >= MaxSpreadOfExits);

    /// <summary>The failed tasks of the first slot that is in a crash loop with the current spec; empty if none is.</summary>
    /// <param name="since">Earlier failures do not count.</param>
    public List<SwarmTask> FindCrashLoop(DateTimeOffset since, DateTimeOffset now)
    {
        IEnumerable<List<SwarmTask>> loops =
            from slot in View.Slots
            where slot.History.Count >= CrashLoopFailures
            let failures = slot.History.Where(task => HasFailedSince(task, since)).ToList()
            where failures.Count >= CrashLoopFailures && !HasRecovered(slot.Task, failures, now)
            select failures;
        return loops.FirstOrDefault() ?? [];
    }

    /// <summary>The tasks of all slots that have failed with the current spec.</summary>
    public List<SwarmTask> FindFailures(DateTimeOffset since) => _snapshot.Tasks.Any(ProgressView.IsFailure)
        ? [.. View.Slots.SelectMany(static slot => slot.History).Where(task => HasFailedSince(task, since))]
        : [];

    private static bool HasRecovered(SwarmTask task, List<SwarmTask> failures, DateTimeOffset now)
    {
        TimeSpan needed = failures.Select(static failed => 3 * (ReportedAt(failed) - CreatedAt(failed))).Append(MinRecovery).Max();
        return task.Status?.State == TaskState.Complete || (task.Status?.State == TaskState.Running && now - ReportedAt(task) >= needed);
    }

    private bool HasFailedSince(SwarmTask task, DateTimeOffset since) =>
        ProgressView.IsFailure(task) && _snapshot.UpToDate.Contains(task.Id) && ReportedAt(task) >= since;

    private SlotProgress? FindSlot(params SlotState[] conditions) => View.Slots.FirstOrDefault(slot => conditions.Contains(slot.Condition));

    // The first state that applies.
    private (HealthState, SwarmTask?) Conclude()
    {
        Service service = _snapshot.Service;
        if (View.IsStopped)
        {
            // One that waits for its dependencies should run, and must not pass for being well.
            return (service.Spec.StopPhase() == StoppedServices.Stopped ? HealthState.Stopped : HealthState.Starting, null);
        }
        if (service.IsPausedByFailure())
        {
            return (HealthState.Paused, null);
        }

        // An unstable service keeps its state between two restarts, but not when the restart policy gives up, or no task has a node.
        bool lacksNodes = View.Slots.All(static slot => slot.Condition is SlotState.Unschedulable or SlotState.Lost);
        if (_snapshot.IsUnstable && FindSlot(SlotState.GivenUp) is null && !lacksNodes)
        {
            return (HealthState.Unstable, null);
        }
        SlotProgress? failing = FindSlot(SlotState.Restarting, SlotState.Impaired, SlotState.Differs, SlotState.Unhealthy)
            ?? FindSlot(SlotState.GivenUp, SlotState.ExitedEarly);
        if (failing is not null)
        {
            return (HealthState.Failing, failing.Task);
        }
        SlotProgress? waiting = FindSlot(SlotState.Unschedulable) ?? FindSlot(SlotState.Lost);
        if (waiting is not null || _snapshot.HasNoEligibleNode)
        {
            return (HealthState.Waiting, waiting?.Task);
        }
        if (_snapshot.FailsRequests)
        {
            return (HealthState.Failing, null);
        }
        if (service.HasUnfinishedUpdate() || View.Slots.Any(static slot => slot.IsOutdated))
        {
            return (HealthState.Updating, null);
        }
        if (!View.IsConverged || (View.HasStoppingTask && !View.IsJob))
        {
            return (HealthState.Starting, null);
        }
        if (View.RunsToCompletion)
        {
            return (HealthState.Complete, null);
        }
        return (View.Wanted == 0 ? HealthState.Stopped : HealthState.Running, null);
    }
}
