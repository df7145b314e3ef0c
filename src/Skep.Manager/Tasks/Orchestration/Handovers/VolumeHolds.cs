using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>What moves, backups and restores require of a task.</summary>
internal static class VolumeHolds
{
    /// <summary>The strictest hold that keeps a task from starting, or null.</summary>
    public static VolumeHold? Of(IStoreView view, SwarmTask task)
    {
        // The volumes of such a service have the same hold.
        if (task.Spec?.Container?.Mounts.Count > 0
            && StoredVolumes.ServiceHolds.Find(view, task.ServiceId) is { Stage: > VolumeHold.Types.Stage.Locked } ofDirectories)
        {
            return ofDirectories;
        }

        // A hold without an operation concerns only tasks that have not been told to start.
        bool isWaiting = task.DesiredState == TaskState.Ready || task.Observed() == TaskState.New;
        return LocalVolumes.MountsAny(task.Spec) && (isWaiting || StoredVolumes.Operations.Keys(view).Any())
            ? VolumesOf(view, task).Select(name => StoredVolumes.Find(view, name)?.Hold)
                .Where(hold => hold?.Stage > VolumeHold.Types.Stage.Locked && (isWaiting || hold.OperationId.Length > 0))
                .MaxBy(static hold => hold!.Stage)
            : null;
    }

    /// <summary>Whether one of a task's volumes is released on its node.</summary>
    public static bool IsLeftBehind(IStoreView view, SwarmTask task) =>
        VolumesOf(view, task).Any(name => StoredVolumes.Find(view, name)?.CopyOn(task.NodeId)?.Released == true);

    /// <summary>
    /// Whether a task waits to start on a node that its volumes have left or have not reached, or runs on a copy that a newer one has
    /// displaced.
    /// </summary>
    public static bool IsMisplaced(IStoreView view, SwarmTask task) => MissesFoundData(view, task)
        || (task.NodeId.Length > 0 && LocalVolumes.MountsAny(task.Spec) && MustFollowVolumes(view, task)
            && !VolumeTies.Of(VolumesOf(view, task), task.ServiceAnnotations?.Name ?? "", name => StoredVolumes.Find(view, name))
                .Allow(task.NodeId));

    /// <summary>Whether a task was prepared for the end of an operation, and still waits.</summary>
    public static bool IsSuccessor(SwarmTask task) =>
        task.DesiredState == TaskState.Ready && Succession.Of(task)?.Cause == HandoverCause.Volume;

    // The task was created or placed before a node reported the data that pins its service.
    private static bool MissesFoundData(IStoreView view, SwarmTask task)
    {
        if (task.HasEnded() || view.Get<Service>(task.ServiceId) is not { Spec: { } spec })
        {
            return false;
        }
        bool isAssigned = task.NodeId.Length > 0;
        if (isAssigned && TaskFacts.IsUnreachable(view.Get<Node>(task.NodeId)))
        {
            return false;
        }
        return (ImageVolumes.DifferIn(task, spec) && !ServiceData.HasStartedWithoutKept(view, task))
            || (isAssigned && task.Observed() <= TaskState.Ready && HostBinds.NodeOf(spec) is { } nodeId && nodeId != task.NodeId);
    }

    private static bool MustFollowVolumes(IStoreView view, SwarmTask task)
    {
        if (task.DesiredState == TaskState.Ready)
        {
            return IsSuccessor(task) || IsLeftBehind(view, task);
        }

        // The restart supervisor replaces these.
        if (task.HasEnded() || TaskFacts.IsUnreachable(view.Get<Node>(task.NodeId)))
        {
            return false;
        }
        return task.Observed() <= TaskState.Ready
            ? IsLeftBehind(view, task)
            : VolumesOf(view, task).Any(name => StoredVolumes.Find(view, name)?.CopyOn(task.NodeId)?.IsDisplaced == true);
    }

    // A successor needs its predecessor's data even if the service has been scaled up since.
    private static IReadOnlyList<string> VolumesOf(IStoreView view, SwarmTask task) => IsSuccessor(task) ? LocalVolumes.MountedBy(task)
        : view.Get<Service>(task.ServiceId) is { } service ? LocalVolumes.TiedTo(service, task)
        : [];
}
