using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Store;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Dispatch.Writing;

/// <summary>The node that reports a status, and the start of its session.</summary>
internal readonly record struct Reporter(string NodeId, DateTimeOffset ConnectedAt);

/// <summary>
/// The changes that the dispatcher makes to tasks and nodes. Each reads the current object first, so it can safely be repeated.
/// </summary>
internal static class StatusChanges
{
    /// <summary>Whether the task's node may still change its state.</summary>
    public static bool IsActive(SwarmTask task) => task.Status?.State is >= TaskState.Assigned and <= TaskState.Running;

    /// <summary>Stores an agent's status report, unless the task has a later state already: observed states never go back.</summary>
    /// <returns>Whether anything was changed.</returns>
    public static bool Observe(WriteTransaction tx, string taskId, Reporter from, TaskStatus status, string appliedBy, DateTimeOffset now)
    {
        if (tx.Get<SwarmTask>(taskId) is not { } task || task.NodeId != from.NodeId)
        {
            return false;
        }
        TaskStatus current = task.Status ?? new();
        bool repeatsUncertainExit = status.State == TaskState.Complete && TaskErrors.IsUncertainExit(current);
        if (status.State < current.State || SameReport(current, status) || repeatsUncertainExit)
        {
            return false;
        }
        // The copy shares its lists with the original, because a report only changes the status.
        SwarmTask changed = task.SharingCopy();
        changed.Status = status.State == TaskState.Complete && tx.Get<Node>(task.NodeId) is { } node
            ? UncertainExits.Judge(task, status, node, from.ConnectedAt, now)
            : status.Clone();
        changed.Status.AppliedBy = appliedBy;

        // A problem that comes or goes does not change since when the task runs.
        bool keepsRunning = current.State == TaskState.Running && status.State == TaskState.Running
            && (current.Err != status.Err || TaskErrors.IsStoppingWithMachine(status));
        changed.Status.AppliedAt = (keepsRunning ? current.AppliedAt : null) ?? Timestamp.FromDateTimeOffset(now);
        tx.Update(changed);
        return true;
    }

    /// <summary>Stores a registration: the node is ready, with its new description.</summary>
    public static void Register(WriteTransaction tx, string nodeId, NodeDescription? description, string? address)
    {
        if (Registered(tx.Get<Node>(nodeId), description, address) is { } changed)
        {
            tx.Update(changed);
        }
    }

    /// <summary>The node as <see cref="Register"/> would store it; null if that changes nothing.</summary>
    public static Node? Registered(Node? node, NodeDescription? description, string? address)
    {
        if (node is null)
        {
            return null;
        }
        Node changed = node.Clone();
        changed.Status ??= new();
        changed.Status.State = NodeStatus.Types.State.Ready;
        changed.Status.Message = "";
        changed.Status.Addr = address ?? changed.Status.Addr;
        NodeAddress.ReplaceLoopback(changed);
        changed.Description = description ?? changed.Description;
        return changed.Equals(node) ? null : changed;
    }

    /// <summary>Changes the state of a node, unless it has that state already.</summary>
    public static void Mark(WriteTransaction tx, string nodeId, NodeStatus.Types.State state, string message)
    {
        if (tx.Get<Node>(nodeId) is not { } node || (node.Status?.State == state && node.Status.Message == message))
        {
            return;
        }
        Node changed = node.Clone();
        changed.Status ??= new();
        changed.Status.State = state;
        changed.Status.Message = message;
        tx.Update(changed);
    }

    /// <summary>Marks a task as orphaned: its node has been down for so long that the task's state is unknown.</summary>
    public static void Orphan(WriteTransaction tx, string taskId, string appliedBy, DateTimeOffset now)
    {
        if (tx.Get<SwarmTask>(taskId) is { } task && IsActive(task)
            && tx.Get<Node>(task.NodeId)?.Status?.State is null or NodeStatus.Types.State.Down)
        {
            SwarmTask changed = task.Clone();
            changed.Status.State = TaskState.Orphaned;
            changed.Status.Timestamp = changed.Status.AppliedAt = Timestamp.FromDateTimeOffset(now);
            changed.Status.AppliedBy = appliedBy;
            tx.Update(changed);
        }
    }

    /// <summary>Records that an agent has unpublished a volume, so that the manager can continue with it.</summary>
    public static void Unpublish(WriteTransaction tx, string volumeId, string nodeId)
    {
        if (tx.Get<Volume>(volumeId) is not { } volume)
        {
            return;
        }
        Volume changed = volume.Clone();
        foreach (VolumePublishStatus status in changed.PublishStatus.Where(s => s.NodeId == nodeId))
        {
            status.State = VolumePublishStatus.Types.State.PendingUnpublish;
        }
        if (!changed.Equals(volume))
        {
            tx.Update(changed);
        }
    }

    private static bool SameReport(TaskStatus current, TaskStatus report) =>
        current.State == report.State
        && current.Message == report.Message
        && current.Err == report.Err
        && Equals(current.Timestamp, report.Timestamp)
        && Equals(current.Container, report.Container)
        && Equals(current.PortStatus, report.PortStatus);
}
