using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>Common predicates on tasks and nodes.</summary>
internal static class TaskFacts
{
    /// <summary>The state that the agent last reported.</summary>
    public static TaskState Observed(this SwarmTask task) => task.Status?.State ?? TaskState.New;

    /// <summary>Whether the task should run or complete.</summary>
    public static bool IsWanted(this SwarmTask task) => task.DesiredState <= TaskState.Complete;

    /// <summary>Whether the task has ended, by itself or because it was stopped.</summary>
    public static bool HasEnded(this SwarmTask task) => task.Observed() > TaskState.Running;

    /// <summary>Whether the task should run and does, on a node that is not down, and its health check is not known to fail.</summary>
    public static bool IsHealthy(this SwarmTask task, Node? node) =>
        task.IsWanted() && !IsUnreachable(node) && TaskErrors.IsAlive(task.Status) && !TaskErrors.IsFailingItsCheck(task.Status);

    /// <summary>Whether a task should run, and its node is stopping it for a shutdown.</summary>
    public static bool IsStoppingWithMachine(this SwarmTask task) => task.IsWanted() && TaskErrors.IsStoppingWithMachine(task.Status);

    /// <summary>When the task was created.</summary>
    public static DateTimeOffset CreatedAt(this SwarmTask task) => TaskTimes.CreatedAt(task);

    /// <summary>When the task was last written.</summary>
    public static DateTimeOffset UpdatedAt(this SwarmTask task) => TaskTimes.UpdatedAt(task);

    /// <summary>
    /// When the task's state was reported. It prefers the manager's time to the agent's, and Docker's first report has no time.
    /// </summary>
    public static DateTimeOffset ReportedAt(this SwarmTask task) => TaskTimes.ReportedAt(task);

    /// <summary>Whether a node's tasks must be replaced elsewhere: the node is gone, down or drained.</summary>
    public static bool IsLost(Node? node) => IsUnreachable(node) || node!.Spec?.Availability == NodeSpec.Types.Availability.Drain;

    /// <summary>Whether a node sends no reports: it is gone or down.</summary>
    public static bool IsUnreachable(Node? node) => node is null || node.Status?.State == NodeStatus.Types.State.Down;

    /// <summary>
    /// Whether a task that should stop no longer delays its successor: it has ended, was never sent to an agent, or its node sends no
    /// reports.
    /// </summary>
    public static bool NoLongerBlocks(SwarmTask task, Node? node) =>
        task.HasEnded() || task.Observed() < TaskState.Assigned || IsUnreachable(node);
}
