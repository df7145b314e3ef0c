using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Decides how the current revision of a service fares. Pure.</summary>
internal static class RevisionHealth
{
    /// <summary>A revision that has been healthy for this long stays healthy: later failures probably have another cause.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromMinutes(10);

    // A slot has recovered when its task has run this long, and three times as long as any that failed.
    private static readonly TimeSpan MinRecovery = TimeSpan.FromMinutes(1);

    public static bool IsSettled(Revision revision, DateTimeOffset now) =>
        revision.State == State.Healthy && now - revision.HealthyAt.ToDateTimeOffset() >= Probation;

    /// <summary>Updates the revision's state.</summary>
    public static void Judge(
        Revision revision, Service service, SwarmTask[] tasks, Func<SwarmTask, Node?> nodeOf, StoredRouteOutage? outage, DateTimeOffset now)
    {
        var check = new DirtyCheck(service);
        List<SwarmTask> current = [.. tasks.Where(t => t.DesiredState < TaskState.Remove && service.IsCurrent(t) && Counts(t, nodeOf(t)))];
        string? failure = FailureOf(service, current, revision.CreatedAt.ToDateTimeOffset(), now)
            ?? (outage?.Revision == revision.Number ? RouteOutages.Describe(outage) : null);
        if (failure is not null)
        {
            (revision.State, revision.Message, revision.HealthyAt) = (State.Failed, failure, null);
        }
        else if (revision.State != State.Healthy && IsReady(service, current.Where(t => !LostTasks.IsLost(t, nodeOf(t))), now))
        {
            (revision.State, revision.Message, revision.HealthyAt) = (State.Healthy, "", now.ToTimestamp());
        }

        // A restart does not erase failures. A task that has no successor because its node has changed says nothing about the spec.
        bool Counts(SwarmTask task, Node? node) => task.Observed() is TaskState.Failed or TaskState.Rejected
            ? task.Status.Message != ConstraintEnforcer.Message
                && (task.Slot > 0 || (node is not null && !LostTasks.IsDown(node) && !StoredMoves.IsDrained(node)))
                && (!check.IsDirty(task, node) || ServiceRevisions.IsSameTask(task.Spec, service.Spec.Task))
            : !check.IsDirty(task, node);
    }

    private static string? FailureOf(Service service, List<SwarmTask> current, DateTimeOffset since, DateTimeOffset now)
    {
        List<SwarmTask> failed = current.FindAll(t => t.Observed() is TaskState.Failed or TaskState.Rejected && t.ReportedAt() >= since);
        if (failed.Count == 0)
        {
            return service.IsPausedByFailure() ? FailureText.OfUpdate(service.UpdateStatus.Message, current) : null;
        }
        ILookup<SlotKey, SwarmTask> wanted = current.Where(static t => t.IsWanted()).ToLookup(KeyOf);
        bool isFailing = service.IsPausedByFailure() || failed.GroupBy(KeyOf).Any(
            slot => !wanted.Contains(slot.Key) || (slot.Count() > 1 && !wanted[slot.Key].Any(t => HasRecovered(t, slot))));
        return isFailing ? FailureText.Of(failed.MaxBy(static t => t.ReportedAt())!, (ulong)failed.Count) : null;

        bool HasRecovered(SwarmTask task, IEnumerable<SwarmTask> failures) => task.Observed() == TaskState.Complete
            || (task.Observed() == TaskState.Running
                && now - task.ReportedAt() >= failures.Select(static t => 3 * (t.ReportedAt() - t.CreatedAt())).Append(MinRecovery).Max());
    }

    private static bool IsReady(Service service, IEnumerable<SwarmTask> current, DateTimeOffset now)
    {
        TimeSpan monitor = ServiceDefaults.TimeOf(service.Spec.Update?.Monitor, ServiceDefaults.UpdateMonitor);
        List<SwarmTask> wanted = [.. current.Where(static t => t.IsWanted())];
        return !service.HasUnfinishedUpdate()
            && (ulong)wanted.Count >= Math.Max(1, service.Spec.Replicated?.Replicas ?? 0)
            && wanted.TrueForAll(t => service.Spec.IsJob()
                ? t.Observed() == TaskState.Complete
                : t.Observed() == TaskState.Running && now - t.ReportedAt() >= monitor);
    }

    private static SlotKey KeyOf(SwarmTask task) => task.Slot > 0 ? SlotKey.Numbered(task.Slot) : SlotKey.OnNode(task.NodeId);
}
