using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>A task with the desired state that the plan gives it, so that later parts of the plan see earlier decisions.</summary>
internal sealed class PlannedTask(SwarmTask task)
{
    /// <summary>The task from the store, or the new task.</summary>
    public SwarmTask Task { get; } = task;

    public string Id => Task.Id;

    public TaskState Desired { get; set; } = task.DesiredState;

    /// <summary>The state that the agent last reported.</summary>
    public TaskState Observed => Task.Observed();

    /// <summary>Whether the task should run or complete.</summary>
    public bool IsWanted => Desired <= TaskState.Complete;

    public bool HasEnded => Task.HasEnded();
}
