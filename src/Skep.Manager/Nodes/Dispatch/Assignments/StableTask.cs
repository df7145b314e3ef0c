using Docker.Swarmkit.V1;

namespace Skep.Manager.Dispatch.Assignments;

/// <summary>Whether two states of a task are the same for its agent, which sets the status itself.</summary>
internal static class StableTask
{
    /// <summary>Whether a change is only the agent's own report of a task that has not ended.</summary>
    public static bool IsOwnProgress(SwarmTask? old, SwarmTask task) =>
        old?.Status?.State >= TaskState.Assigned
        && task.Status?.State is > TaskState.Assigned and <= TaskState.Running
        && SameToAgent(old, task);

    public static bool SameToAgent(SwarmTask a, SwarmTask b) =>
        a.DesiredState == b.DesiredState
        && a.NodeId == b.NodeId
        && a.ServiceId == b.ServiceId
        && a.Slot == b.Slot
        && Equals(a.Spec, b.Spec)
        && Equals(a.SpecVersion, b.SpecVersion)
        && Equals(a.Annotations, b.Annotations)
        && Equals(a.ServiceAnnotations, b.ServiceAnnotations)
        && a.Networks.Equals(b.Networks)
        && Equals(a.Endpoint, b.Endpoint)
        && Equals(a.LogDriver, b.LogDriver)
        && a.AssignedGenericResources.Equals(b.AssignedGenericResources)
        && Equals(a.JobIteration, b.JobIteration)
        && a.Volumes.Equals(b.Volumes);
}
