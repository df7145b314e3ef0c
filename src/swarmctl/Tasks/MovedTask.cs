using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary>The progress of a move.</summary>
internal enum MoveState
{
    /// <summary>The task still runs, or its replacement is starting.</summary>
    InProgress,

    /// <summary>The task has stopped, and its replacement runs if it gets one.</summary>
    Done,

    /// <summary>Waiting longer would not help.</summary>
    Failed,
}

/// <summary>What becomes of a task.</summary>
internal enum MoveKind
{
    /// <summary>It only has to stop: it is tied to a volume, or belongs to a global service, a job or a framework.</summary>
    Stop,

    /// <summary>It is replaced, and stops at the deadline if it has no replacement by then.</summary>
    Drain,

    /// <summary>It is replaced, and runs on if its replacement fails.</summary>
    Rebalance,
}

/// <summary>A task that a drain or a rebalance moves.</summary>
/// <param name="task">The task as it was at the start.</param>
/// <param name="kind">What becomes of it.</param>
/// <param name="since">When the drain or rebalance began by the manager's clock; null if the manager does not say.</param>
internal sealed class MovedTask(SwarmTask task, MoveKind kind, Timestamp? since)
{
    public SwarmTask Task => task;

    public MoveKind Kind => kind;

    /// <summary>Whether a task occupies its node.</summary>
    public static bool IsLive(SwarmTask task) => task.Status?.State is >= TaskState.Assigned and <= TaskState.Running;

    /// <summary>Decides how far the move has come. Pure.</summary>
    /// <param name="old">The task as it is now; null if it has been removed.</param>
    /// <param name="node">Its node; null if it has been removed.</param>
    public (MoveState State, string Text) Progress(SwarmTask? old, Node? node, IEnumerable<SwarmTask> slot)
    {
        List<SwarmTask> replacements = [.. slot.Where(IsReplacement).OrderBy(static t => t.Meta?.CreatedAt?.ToDateTimeOffset())];
        SwarmTask? next = replacements.FindLast(IsWanted);
        string? problem = ProblemOf(next, replacements);
        const string Starting = "its replacement is starting";

        if (old is not null && IsWanted(old) && old.Status?.State != TaskState.Complete)
        {
            return Kind == MoveKind.Rebalance && next is null && replacements.Count > 0
                ? (MoveState.Failed, $"not moved: {problem ?? "its target cannot run it"}")
                : (MoveState.InProgress, problem ?? (next is null ? "waiting" : Starting));
        }

        if (old is not null && IsLive(old) && node is not null)
        {
            return node.Status?.State == NodeStatus.Types.State.Down
                ? (MoveState.Failed, "its node is down and has not confirmed that it stopped; it may still be running")
                : (MoveState.InProgress, "stopping");
        }
        return next?.Status?.State == TaskState.Running ? (MoveState.Done, "moved")
            : problem is not null ? (MoveState.Failed, $"stopped, and {problem}")
            : next is not null ? (MoveState.InProgress, Starting)
            : (MoveState.Done, "stopped");
    }

    private static bool IsWanted(SwarmTask task) => task.DesiredState <= TaskState.Complete;

    private static string? ProblemOf(SwarmTask? next, List<SwarmTask> replacements) =>
        next?.Status is { State: <= TaskState.Pending, Err.Length: > 0 } refused
            ? $"its replacement cannot be placed: {OneLine.Of(refused.Err)}"
            : replacements.FindLast(static t => t.Status?.State is TaskState.Failed or TaskState.Rejected) is { } failed
            ? $"its replacement failed: {OneLine.Of(failed.Status.Err)}"
            : null;

    private bool IsReplacement(SwarmTask other) => kind != MoveKind.Stop && other.NodeId != task.NodeId
        && (IsWanted(other) || (since is not null && other.Meta?.CreatedAt >= since && other.DesiredState < TaskState.Remove));
}
