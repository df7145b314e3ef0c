using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>
/// Makes a volume's record agree with tasks that were placed without it: before an upgrade, by a leader of an earlier release, or while
/// the service had several replicas or the label <c>per-node</c>. The service keeps the data that it has used last. Pure.
/// </summary>
/// <param name="tasks">Its tasks that the volume ties, ended ones included.</param>
/// <param name="nodeOf">Finds a node by its id.</param>
internal sealed class VolumeAdoption(Service service, IReadOnlyCollection<SwarmTask> tasks, Func<string, Node?> nodeOf)
{
    /// <summary>The record as it should be; the same object if it is right.</summary>
    public StoredVolume Review(StoredVolume volume, Timestamp now)
    {
        if (volume.Hold is not null)
        {
            return volume;
        }
        string name = service.Spec.Annotations?.Name ?? "";
        StoredVolumeCopy? own = volume.CopyFor(name) is { } found && found.Services.Contains(name) ? found : null;
        if (own is not null && tasks.Any(t => t.Id == own.OnlyTaskId && t.Observed() == TaskState.Rejected && !MayHaveRun(t)))
        {
            // Nothing was written there, so the next task may try another node.
            return volume.Without(own.NodeId);
        }
        if ((own is not null && tasks.Any(t => t.NodeId == own.NodeId && IsLive(t))) || LastUser(volume.Name) is not { } user)
        {
            return volume;
        }
        Node? node = nodeOf(user.NodeId);
        StoredVolumeCopy? used = volume.CopyOn(user.NodeId);
        bool isReleased = used?.Released == true;
        bool adopts = Runs(user)
            ? !isReleased || !(HasSuccessor(user, tasks) || IsUnavailable(node))
            : !isReleased && (own is null || (own.NodeId != user.NodeId && own.Since.ToDateTimeOffset() < user.CreatedAt()));

        // A replica that has started empty elsewhere must not hide that the data is missing.
        bool hidesFault = own is { Fault: not StoredVolumeCopy.Types.Fault.None } && own != used;
        return adopts && !hidesFault && used?.IsDisplaced != true ? volume.Tie(name, node ?? new() { Id = user.NodeId }, now) : volume;
    }

    /// <summary>Whether a task has a node, should run, and has not ended.</summary>
    public static bool IsLive(SwarmTask task) => task.IsWanted() && NodeState.Holds(task);

    /// <summary>Whether the tied tasks of a node are about to be stopped or replaced, so that their volumes may be released.</summary>
    public static bool IsUnavailable(Node? node) =>
        TaskFacts.IsUnreachable(node) || node!.Spec?.Availability == NodeSpec.Types.Availability.Drain;

    /// <summary>Whether a newer task is about to replace this one.</summary>
    public static bool HasSuccessor(SwarmTask task, IEnumerable<SwarmTask> others) => others.Any(
        t => t.Id != task.Id && t.Slot == task.Slot && t.IsWanted() && !t.HasEnded() && t.CreatedAt() >= task.CreatedAt());

    private static bool Runs(SwarmTask task) => task.IsWanted() && task.Observed() == TaskState.Running;

    // The task that runs; else the last that ran, if the service still mounts the volume; else one that is about to start.
    private SwarmTask? LastUser(string volume) =>
        tasks.Where(Runs).OrderBy(static t => t.Slot).ThenBy(TaskFacts.CreatedAt).FirstOrDefault()
        ?? (tasks.Where(MayHaveRun).MaxBy(TaskFacts.CreatedAt) is { } last
            && LocalVolumes.TiedTo(service, LocalVolumes.NextTask(service, last.Slot)).Contains(volume) ? last : null)
        ?? tasks.Where(IsLive).MinBy(static t => t.Slot);

    private static bool MayHaveRun(SwarmTask task) => task.NodeId.Length > 0
        && (task.Observed() is >= TaskState.Starting and not TaskState.Rejected || TaskErrors.IsRejectedByEnforcer(task.Status));
}
