using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Routing.Routers;
using Skep.Specs.Convergence;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.V1;
using ServiceSnapshot = Skep.Manager.Orchestration.ServiceSnapshot;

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
            return new(CanaryStep.RollBack, UpdateMessages.RolledBackBecause(rise));
        }
        if (now >= started + policy.Deadline)
        {
            return new(CanaryStep.RollBack, UpdateMessages.RolledBackBecause($"no promotion within {GoDuration.Format(policy.Deadline)}"));
        }
        if (canary.Phase == StoredCanary.Types.Phase.Failed)
        {
            return new(CanaryStep.Wait, service.UpdateStatus.Message);
        }
        var check = new DirtyCheck(service);
        List<SwarmTask> ofCanaries = [.. snapshot.Tasks.Where(t => canary.Slots.Take((int)canary.Count).Contains(t.Slot))];
        IReadOnlyList<SlotProgress> slots = ServiceHealth.Evaluate(
            HealthInputs.Capture(service, ofCanaries, t => snapshot.NodeOf(t.NodeId), (t, node) => !check.IsDirty(t, node))).View.Slots;
        List<SwarmTask> tasks = ofCanaries.FindAll(t => t.DesiredState < TaskState.Remove && !check.IsDirty(t, snapshot.NodeOf(t.NodeId)));
        if (settings.OnFailure != UpdateConfig.Types.FailureAction.Continue && tasks.Find(
            t => t.Observed() is TaskState.Failed or TaskState.Rejected or TaskState.Complete && t.ReportedAt() >= started) is { } failed)
        {
            return settings.OnFailure == UpdateConfig.Types.FailureAction.Rollback
                ? new(CanaryStep.RollBack, UpdateMessages.RolledBack(failed.Id))
                : new(CanaryStep.Fail, UpdateMessages.Paused(failed.Id));
        }
        List<SwarmTask> running = [.. slots.Where(static slot => slot.State == SlotState.Done).Select(static slot => slot.Task)];
        DateTimeOffset since = running.Select(static t => t.ReportedAt()).Append(started).Max();
        if (running.Count < Math.Max(1, canary.Count) || now - since < settings.Monitor)
        {
            return new(CanaryStep.Wait, UpdateMessages.CanariesStarting);
        }
        if (running.Exists(t => traffic?.IsUnreachable(t.Id) == true))
        {
            return new(CanaryStep.Wait, $"{UpdateMessages.CanaryPrefix}a router cannot reach a canary");
        }
        string? awaited = policy.PromoteAfter is not { } after ? $"a promotion until {started + policy.Deadline:u}"
            : traffic is not null && hasOldErrors ? $"{started + TrafficMemory:u}, when the errors of the previous canaries expire"
            : now < since + after ? $"the automatic promotion at {since + after:u}"
            : traffic is not null && (!traffic.IsComplete || now < since + MinTrafficTime) ? "the routers to report errors"
            : null;
        string message = $"{UpdateMessages.CanaryPrefix}healthy, awaiting {awaited}";
        return new(awaited is null ? CanaryStep.Promote : CanaryStep.Wait, message, true);
    }

    // Routers count errors by route, so the canaries have only their share of the requests.
    private static string? ErrorRise(StoredCanary canary, ulong replicas, ServiceTraffic traffic) =>
        canary.HasBaselineErrorRatio && traffic.HasErrorsAbove(canary.BaselineErrorRatio, canary.Count / (canary.Count + (double)replicas))
            ? FormattableString.Invariant($"errors rose from {canary.BaselineErrorRatio:0.#%} to {traffic.ErrorRatio:0.#%} of requests")
            : null;
}
