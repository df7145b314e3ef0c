using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Changes that are committed together or not at all.</summary>
internal abstract record PlanStep;

/// <summary>Creates tasks and changes desired states, at most <see cref="MaxChanges"/> of them.</summary>
/// <param name="ServiceId">The service of the tasks. If it has been removed, no task is created.</param>
/// <param name="Create">The new tasks.</param>
/// <param name="Move">The new desired states. A task that is gone, or has this state or a later one, stays unchanged.</param>
internal sealed record TaskStep(string ServiceId, IReadOnlyList<SwarmTask> Create, IReadOnlyList<TaskMove> Move) : PlanStep
{
    /// <summary>
    /// The maximum number of changes in a step; a batch reserves space for this many (<see cref="Store.ClusterStore.BatchAsync"/>).
    /// </summary>
    public const int MaxChanges = 8;
}

/// <summary>A task's new desired state.</summary>
internal readonly record struct TaskMove(string TaskId, TaskState Desired);

/// <summary>The next state of a service's update.</summary>
internal enum UpdateTransition
{
    /// <summary>The update starts.</summary>
    Start,

    /// <summary>All slots match the spec, and no task failed while it was monitored.</summary>
    Complete,

    /// <summary>Too many tasks have failed: the update stops.</summary>
    Pause,

    /// <summary>Too many tasks have failed: the service returns to its previous spec.</summary>
    RollBack,
}

/// <summary>Changes the state of a service's update, unless the service has a new spec meanwhile.</summary>
internal sealed record UpdateStep(string ServiceId, ServiceSpec Spec, UpdateTransition Transition, string Message) : PlanStep;

/// <summary>Removes the record of a rebalance, unless another has replaced it meanwhile.</summary>
internal sealed record EndRebalanceStep(string ServiceId, StoredRebalance Rebalance) : PlanStep;

/// <summary>Stores or removes the state of a scheduled job, unless that state or the service has changed meanwhile.</summary>
internal sealed record ScheduleStep(string ServiceId, Service? Service, JobSchedule? Before, JobSchedule? After) : PlanStep;

/// <summary>Removes a service whose last task is gone.</summary>
internal sealed record RemoveServiceStep(string ServiceId) : PlanStep;
