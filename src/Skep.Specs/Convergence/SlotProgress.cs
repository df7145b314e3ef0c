using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Convergence;

/// <summary>The state of one slot of a service.</summary>
public enum SlotState
{
    /// <summary>Its task has an older spec: the manager will replace it.</summary>
    Waiting,

    /// <summary>Its task is starting.</summary>
    Starting,

    /// <summary>Its task has ended too early, or is the next attempt after one that failed.</summary>
    Restarting,

    /// <summary>Its task runs, or is complete if it belongs to a job.</summary>
    Done,

    /// <summary>Its task has done its work, has exited with 0, and is not meant to be restarted.</summary>
    Exited,

    /// <summary>The manager reports why its task cannot be placed, or its data is missing.</summary>
    Unschedulable,

    /// <summary>Its task ended, and the restart policy does not allow another start.</summary>
    GivenUp,

    /// <summary>Its task is on a node that is down, and has no replacement.</summary>
    Lost,

    /// <summary>Its task has started, and its node reports a problem, such as an engine that does not respond.</summary>
    Impaired,

    /// <summary>Its task runs, but its container differs from its spec, and only a replacement repairs that.</summary>
    Differs,

    /// <summary>As <see cref="Exited"/>, but other replicas still run. They may be about to finish, or be servers.</summary>
    ExitedEarly,

    /// <summary>Its task runs, and its health check is failing. It recovers, or is replaced.</summary>
    Unhealthy,
}

/// <summary>A slot of a service.</summary>
/// <param name="Task">The one that should run there, or else the newest.</param>
/// <param name="Condition">How that task fares, whatever its spec.</param>
/// <param name="IsOutdated">Whether the manager will replace it.</param>
/// <param name="History">All its tasks, the oldest first.</param>
public sealed record SlotProgress(string Name, SwarmTask Task, SlotState Condition, bool IsOutdated, IReadOnlyList<SwarmTask> History)
{
    public SlotState State => IsOutdated && Condition != SlotState.Lost ? SlotState.Waiting : Condition;

    public bool IsDone => State is SlotState.Done or SlotState.Exited;

    /// <summary>Whether it should have a running task, and will not get one.</summary>
    public bool IsAbandoned => State is SlotState.GivenUp or SlotState.ExitedEarly;

    /// <summary>Whether its task may still become healthy, or be replaced, without help.</summary>
    public bool IsUnderWay => State is SlotState.Starting or SlotState.Restarting or SlotState.Unhealthy;

    /// <summary>Whether only a person, or a change in the cluster, can help.</summary>
    public bool IsBlocked =>
        State is SlotState.Unschedulable or SlotState.GivenUp or SlotState.Lost or SlotState.Impaired or SlotState.Differs;

    public string Text
    {
        get
        {
            string why = Task.Status?.Err is { Length: > 0 } err ? $" ({err})" : "";
            string text = WireNames.Of(Task.Status?.State ?? TaskState.New).ToLowerInvariant() + why;
            return State switch
            {
                SlotState.Lost => "lost (its node is down)",
                SlotState.GivenUp or SlotState.ExitedEarly => $"{text}, and will not be restarted",
                SlotState.Waiting => $"{text}, to be replaced",
                _ => text,
            };
        }
    }
}
