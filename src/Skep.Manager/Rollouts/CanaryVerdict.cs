using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Sites.Routers;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Manager.Rollouts;

/// <summary>What happens next to an update with canaries.</summary>
internal enum CanaryStep
{
    Wait,
    Promote,

    /// <summary>The update stays paused, and the canaries stay for inspection until the deadline.</summary>
    Fail,
    RollBack,
}

/// <summary>Decides about the canaries of a service. Pure.</summary>
/// <param name="Message">The update's status message.</param>
/// <param name="IsHealthy">Whether all canaries have run for the monitor period.</param>
internal sealed record CanaryVerdict(CanaryStep Step, string Message, bool IsHealthy = false)
{
    /// <summary>How long a request can stay in the reported traffic.</summary>
    public static readonly TimeSpan TrafficMemory = TimeSpan.FromSeconds(80);

    // Routers report every 10 s.
    private static readonly TimeSpan MinTrafficTime = TimeSpan.FromSeconds(20);

    /// <param name="traffic">Of the last minute; null if the service has no routes.</param>
    public static CanaryVerdict Of(ServiceSnapshot snapshot, ServiceTraffic? traffic, DateTimeOffset now)
    {
        (Service service, StoredCanary canary) = (snapshot.Service!, snapshot.Canary!);
        CanaryPolicy policy = SkepLabels.Of(service).Canaries!;
        var settings = UpdateSettings.Of(service.Spec, rollback: false);
        var started = canary.StartedAt.ToDateTimeOffset();
        bool hasOldErrors = canary.InheritsBaseline && now < started + TrafficMemory;
        if (traffic is not null && !hasOldErrors && ErrorRise(canary, service.Spec.Replicated.Replicas, traffic) is { } rise)
        {
            return new(CanaryStep.RollBack, $"update rolled back: {rise}");
        }
        if (now >= started + policy.Deadline)
        {
            return new(CanaryStep.RollBack, $"update rolled back: no promotion within {GoDuration.Format(policy.Deadline)}");
        }
        if (canary.Phase == StoredCanary.Types.Phase.Failed)
        {
            return new(CanaryStep.Wait, service.UpdateStatus.Message);
        }
        var check = new DirtyCheck(service);
        List<SwarmTask> tasks =
        [
            .. snapshot.Tasks.Where(t => canary.Slots.Take((int)canary.Count).Contains(t.Slot) && t.DesiredState < TaskState.Remove
                && !check.IsDirty(t, snapshot.NodeOf(t.NodeId))),
        ];
        if (settings.OnFailure != UpdateConfig.Types.FailureAction.Continue && tasks.Find(
            t => t.Observed() is TaskState.Failed or TaskState.Rejected or TaskState.Complete && t.ReportedAt() >= started) is { } failed)
        {
            return settings.OnFailure == UpdateConfig.Types.FailureAction.Rollback
                ? new(CanaryStep.RollBack, UpdateMessages.RolledBack(failed.Id))
                : new(CanaryStep.Fail, UpdateMessages.Paused(failed.Id));
        }
        List<SwarmTask> running = tasks.FindAll(t => t.IsWanted() && LostTasks.IsRunning(t, snapshot.NodeOf(t.NodeId)));
        DateTimeOffset since = running.Select(static t => t.ReportedAt()).Append(started).Max();
        if (running.DistinctBy(static t => t.Slot).Count() < Math.Max(1, canary.Count) || now - since < settings.Monitor)
        {
            return new(CanaryStep.Wait, UpdateMessages.CanariesStarting);
        }
        if (running.Exists(t => traffic?.IsUnreachable(t.Id) == true))
        {
            return new(CanaryStep.Wait, $"{UpdateStates.CanaryPrefix}a router cannot reach a canary");
        }
        string? awaited = policy.PromoteAfter is not { } after ? $"a promotion until {started + policy.Deadline:u}"
            : traffic is not null && hasOldErrors ? $"{started + TrafficMemory:u}, when the errors of the previous canaries expire"
            : now < since + after ? $"the automatic promotion at {since + after:u}"
            : traffic is not null && (!traffic.IsComplete || now < since + MinTrafficTime) ? "the routers to report errors"
            : null;
        return new(awaited is null ? CanaryStep.Promote : CanaryStep.Wait, $"{UpdateStates.CanaryPrefix}healthy, awaiting {awaited}", true);
    }

    // Routers count errors by route. The excess over the baseline must be beyond chance, and above 5% of the canaries' share of requests.
    private static string? ErrorRise(StoredCanary canary, ulong replicas, ServiceTraffic traffic)
    {
        double expected = canary.BaselineErrorRatio * traffic.Requests;
        double ofCanaries = traffic.Requests * canary.Count / (canary.Count + (double)replicas);
        return canary.HasBaselineErrorRatio && traffic.Errors - expected >= Math.Max(5 + (5 * Math.Sqrt(expected)), 0.05 * ofCanaries)
            ? FormattableString.Invariant($"errors rose from {canary.BaselineErrorRatio:0.#%} to {traffic.ErrorRatio:0.#%} of requests")
            : null;
    }
}
