using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Manager.Orchestration;

/// <summary>An update of a service with replicated volumes stops no healthy member while another one is missing. Pure.</summary>
internal static class MemberUpdates
{
    /// <summary>A member that recovers stays in the state RUNNING, so the update looks again by itself.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A member that is not healthy never waits, because the update may be its repair.</summary>
    public static bool MustWait(ServicePlan plan, Slot slot, IEnumerable<Slot> all)
    {
        return SkepLabels.Of(plan.Service).HasReplicatedVolumes
            && slot.Wanted.Any(IsHealthy)
            && all.Any(other => other.Key != slot.Key && other.Wanted.Any() && !other.Wanted.Any(IsKnownToBeHealthy));

        bool IsHealthy(PlannedTask task) => task.Task.IsHealthy(plan.NodeOf(task));

        // A new leader does not know yet which nodes are down.
        bool IsKnownToBeHealthy(PlannedTask task) => IsHealthy(task) && plan.NodeOf(task)?.Status?.State == NodeStatus.Types.State.Ready;
    }

    /// <summary>
    /// The slots to update regardless of the parallelism: while no member is healthy, those whose task has not started. A new member may
    /// become healthy only together with them, and they may be unable to start with the old spec.
    /// </summary>
    public static IEnumerable<Slot> FindUrgent(ServicePlan plan, IEnumerable<Slot> dirty, IEnumerable<Slot> all)
    {
        bool isDown = SkepLabels.Of(plan.Service).HasReplicatedVolumes
            && !all.SelectMany(static slot => slot.Wanted).Any(task => task.Task.IsHealthy(plan.NodeOf(task)));
        return isDown ? dirty.Where(static slot => !slot.Wanted.Any(Handover.HasStarted)) : [];
    }
}
