using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Skep.Agent.Tasks;

/// <summary>
/// Keeps a task from starting on a volume or a bind while the task that it replaces is stopping. The managers cannot always order the
/// two: the earlier task's service may have been removed, or the node may have been disconnected when that task was told to stop. Pure.
/// </summary>
internal static class VolumeWriters
{
    /// <summary>Why a task may not start yet; null if it may.</summary>
    /// <param name="others">The node's tasks. One that is being removed has the desired state REMOVE.</param>
    public static string? WhyWait(SwarmTask task, IEnumerable<SwarmTask> others)
    {
        List<(string Data, string Target)> written = [.. WrittenData.Of(task)];
        if (written.Count == 0)
        {
            return null;
        }
        IEnumerable<string> reasons =
            from other in others
            where other is { DesiredState: >= TaskState.Shutdown, Status.State: TaskState.Starting or TaskState.Running }
            from mount in WrittenData.Of(other)
            where written.Exists(own => own.Data == mount.Data
                && (NamedVolumes.IsAnonymous(own.Data) || Replaces(task, other, own.Target == mount.Target)))
            select $"waiting for task {ObjectNames.Of(other)} to stop, which still uses {WrittenData.Describe(mount.Data)}";
        return reasons.FirstOrDefault();
    }

    // Replicas and services that share a volume on purpose do not wait for each other. A service may be created again under another name.
    private static bool Replaces(SwarmTask task, SwarmTask other, bool isSameTarget) =>
        (other.Slot == task.Slot && other.ServiceAnnotations?.Name == task.ServiceAnnotations?.Name)
        || (other.ServiceId != task.ServiceId && other.DesiredState == TaskState.Remove && isSameTarget);
}
