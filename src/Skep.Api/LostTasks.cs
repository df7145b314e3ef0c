using Docker.Swarmkit.V1;
using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>
/// A task is lost while its node is down. The store keeps the state that the node last reported, but it may no longer be true.
/// </summary>
public static class LostTasks
{
    /// <summary>The word that tables and metrics show in place of a lost task's state.</summary>
    public const string StateName = "LOST";

    /// <summary>Whether the managers have declared a node down. A node whose state is unknown keeps its tasks.</summary>
    public static bool IsDown(Node? node) => node?.Status?.State == NodeStatus.Types.State.Down;

    /// <summary>Whether a task has not ended, and its node is down.</summary>
    public static bool IsLost(SwarmTask task, Node? node) => IsDown(node) && task.Status?.State is null or <= TaskState.Running;

    /// <summary>Whether a task was last reported as running, and is not lost.</summary>
    public static bool IsRunning(SwarmTask task, Node? node) => task.Status?.State == TaskState.Running && !IsDown(node);
}
