using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Convergence;
using Skep.V1;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Decides how the current revision of a service fares. Pure.</summary>
internal static class RevisionHealth
{
    /// <summary>A revision that has been healthy for this long stays healthy: later failures probably have another cause.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromMinutes(10);

    public static bool IsSettled(Revision revision, DateTimeOffset now) =>
        revision.State == State.Healthy && now - revision.HealthyAt.ToDateTimeOffset() >= Probation;

    /// <summary>Updates the revision's state.</summary>
    public static void Judge(
        Revision revision, Service service, SwarmTask[] tasks, Func<SwarmTask, Node?> nodeOf, StoredRouteOutage? outage, DateTimeOffset now)
    {
        var check = new DirtyCheck(service);
        var health = ServiceHealth.Evaluate(HealthInputs.Capture(service, tasks, nodeOf, Counts));
        string? failure = FailureOf(service, health, revision.CreatedAt.ToDateTimeOffset(), now)
            ?? (outage?.Revision == revision.Number ? RouteOutages.Describe(outage) : null);
        TimeSpan monitor = ServiceDefaults.TimeOf(service.Spec.Update?.Monitor, ServiceDefaults.UpdateMonitor);
        if (failure is not null)
        {
            (revision.State, revision.Message, revision.HealthyAt) = (State.Failed, failure, null);
        }
        else if (revision.State != State.Healthy && health.View.Wanted > 0 && health.IsReadyFor(monitor, now))
        {
            (revision.State, revision.Message, revision.HealthyAt) = (State.Healthy, "", now.ToTimestamp());
        }

        // A restart does not erase failures. A task that has no successor because its node has changed says nothing about the spec.
        bool Counts(SwarmTask task, Node? node) => task.Observed() is TaskState.Failed or TaskState.Rejected
            ? !TaskErrors.IsRejectedByEnforcer(task.Status)
                && (task.Slot > 0 || (node is not null && !LostTasks.IsDown(node) && !StoredMoves.IsDrained(node)))
                && (!check.IsDirty(task, node) || ServiceRevisions.IsSameTask(task.Spec, service.Spec.Task))
            : !check.IsDirty(task, node);
    }

    private static string? FailureOf(Service service, ServiceHealth health, DateTimeOffset since, DateTimeOffset now)
    {
        List<SwarmTask> failed = health.FindFailures(since);
        if (health.State == ServiceRow.Types.State.Paused && failed.Count == 0)
        {
            return FailureText.OfUpdate(service.UpdateStatus.Message, health.View.Slots.SelectMany(static slot => slot.History));
        }
        if (health.Failure is { State: SlotState.GivenUp, Task: var last } && last.ReportedAt() >= since)
        {
            return FailureText.Of(last, (ulong)failed.Count);
        }
        bool isFailing = health.State == ServiceRow.Types.State.Paused || health.FindCrashLoop(since, now).Count > 0;
        return isFailing ? FailureText.Of(failed.MaxBy(static task => task.ReportedAt())!, (ulong)failed.Count) : null;
    }
}
