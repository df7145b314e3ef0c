using Docker.Swarmkit.V1;
using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>Why a task that has not failed is replaced.</summary>
public enum HandoverCause
{
    /// <summary>It does not match the service's spec.</summary>
    Update,

    NodeDown,

    /// <summary>Its node is drained.</summary>
    Drain,

    /// <summary>Another node has fewer of the service's tasks.</summary>
    Rebalance,

    /// <summary>Its volume is moved, backed up or restored.</summary>
    Volume,
}

/// <summary>
/// Which task a new task replaces, why, and in which order. It is a label of the new task, such as
/// <c>skep.replaces=ID,drain,stop-first</c>, so the scheduler and a new leader know it too.
/// </summary>
/// <param name="PredecessorId">The task that is replaced.</param>
/// <param name="Cause">Why.</param>
/// <param name="StopsFirst">Whether the new task starts only after its predecessor has stopped.</param>
public sealed record Succession(string PredecessorId, HandoverCause Cause, bool StopsFirst)
{
    private const string Label = "skep.replaces";
    private const string StopFirst = "stop-first";

    private static readonly string[] Causes = ["update", "node-down", "drain", "rebalance", "volume"];

    /// <summary>Reads a task's label; null if it has none.</summary>
    public static Succession? Of(SwarmTask task) =>
        task.Annotations?.Labels.GetValueOrDefault(Label)?.Split(',') is [var id, var cause, var order]
        && Array.IndexOf(Causes, cause) is >= 0 and int index
            ? new(id, (HandoverCause)index, order == StopFirst)
            : null;

    /// <summary>
    /// The id of the task whose reservations and host ports this one may use, because the two never run at the same time; otherwise null.
    /// </summary>
    public static string? InheritsFrom(SwarmTask task) =>
        task.DesiredState == TaskState.Ready && Of(task) is { StopsFirst: true } succession ? succession.PredecessorId : null;

    /// <summary>The annotations of the new task.</summary>
    public Annotations ToAnnotations() =>
        new() { Labels = { [Label] = $"{PredecessorId},{Causes[(int)Cause]},{(StopsFirst ? StopFirst : "start-first")}" } };
}
