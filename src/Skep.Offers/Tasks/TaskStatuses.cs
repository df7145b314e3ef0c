using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Skep.Api;
using Skep.Mesos;
using static Skep.Mesos.RunState;
using static Skep.Mesos.StatusReason;

namespace Skep.Offers.Tasks;

/// <summary>Translates the state of a task to Mesos's terms. Pure.</summary>
internal static class TaskStatuses
{
    private static readonly EnumDescriptor Names = CommonReflection.Descriptor.FindTypeByName<EnumDescriptor>(nameof(RunState));

    /// <summary>The state for a framework with all capabilities.</summary>
    public static RunState StateOf(TaskRecord task) => (task.Ending, task.Stored.Status.State) switch
    {
        (Ending.Lost, _) => TaskLost,
        (Ending.GoneByOperator, _) => TaskGoneByOperator,
        (Ending.Gone, _) or (_, TaskState.Orphaned) => TaskGone,
        (Ending.OutOfTime, > TaskState.Running) => TaskFailed,
        (not Ending.None, > TaskState.Running) or (_, TaskState.Shutdown) => TaskKilled,
        (_, TaskState.Complete) => TaskFinished,
        (_, > TaskState.Running) => TaskFailed,
        _ when task.IsOnDownNode => TaskUnreachable,
        (not Ending.None, TaskState.Running) => TaskKilling,
        (_, TaskState.Running) => TaskRunning,
        (_, > TaskState.Accepted) => TaskStarting,
        _ => TaskStaging,
    };

    /// <summary>The state that a framework with these capabilities knows in its place.</summary>
    public static RunState As(this RunState state, FrameworkInfo framework) => state switch
    {
        TaskKilling when !framework.Has(Capability.TaskKillingState) => TaskRunning,
        TaskDropped or TaskUnreachable or TaskGone or TaskGoneByOperator or TaskUnknown
            when !framework.Has(Capability.PartitionAware) => TaskLost,
        _ => state,
    };

    /// <summary>For instance TASK_RUNNING.</summary>
    public static string NameOf(RunState state) => Names.FindValueByNumber((int)state).Name;

    public static bool Has(this FrameworkInfo framework, Capability capability) => framework.Capabilities.Any(c => c.Type == capability);

    public static bool IsEnd(this RunState state) =>
        state is not (TaskStaging or TaskStarting or TaskRunning or TaskKilling or TaskUnreachable);

    /// <summary>Whether the master finds this state, and no node reports it. Such an update is not acknowledged.</summary>
    public static bool IsFromMaster(this RunState state) => state is TaskLost or TaskUnreachable or TaskGone or TaskGoneByOperator;

    /// <summary>Whether the task's program was started. A node reports only its latest state, which may be far beyond that.</summary>
    public static bool HasRun(SwarmTask task) =>
        task.Status.State is TaskState.Running or TaskState.Complete
        || (task.Status.State == TaskState.Failed && task.Status.Message.StartsWith("started", StringComparison.Ordinal));

    /// <summary>An update without a uuid.</summary>
    /// <param name="state">Its state, or one that it has passed.</param>
    /// <param name="address">Its node's address; may be empty.</param>
    public static StatusUpdate Describe(TaskRecord task, RunState state, string address)
    {
        Docker.Swarmkit.V1.TaskStatus stored = task.Stored.Status;
        var status = new StatusUpdate
        {
            TaskId = task.Info.TaskId,
            AgentId = task.Info.AgentId,
            ExecutorId = task.Info.TaskId, // as with Mesos's own executor for commands
            State = state,
            Source = state.IsFromMaster() ? StatusSource.SourceMaster : StatusSource.SourceExecutor,
            Timestamp = (state.IsFromMaster() ? task.Stored.Meta?.UpdatedAt : stored.Timestamp) is { } at
                ? at.Seconds + (at.Nanos / 1e9)
                : 0,
            ContainerStatus = new() { ContainerId = MesosId.Of(task.Stored.Id) },
        };
        address = task.Stored.Networks.SelectMany(static n => n.Addresses).FirstOrDefault()?.Split('/')[0] ?? address;
        if (address.Length > 0)
        {
            status.ContainerStatus.NetworkInfos.Add(
                new NetworkInfo { IpAddresses = { new NetworkInfo.Types.IpAddress { IpAddress_ = address } } });
        }
        if (state == TaskRunning
            && (task.Stored.Spec.Container?.Healthcheck is not null || FrameworkTasks.CheckOf(task.Stored) is not null))
        {
            // A task with a health check runs only once that has passed.
            status.Healthy = true;
        }
        if (state.IsEnd() || state == TaskUnreachable)
        {
            (status.Message, StatusReason? reason) = Why(task, state);
            if (reason is { } known)
            {
                status.Reason = known;
            }
        }
        return status;
    }

    private static (string Message, StatusReason? Reason) Why(TaskRecord task, RunState state) => (task.Ending, state) switch
    {
        (Ending.GoneByOperator, _) => ("an operator has removed it, or marked its node as gone", ReasonAgentRemovedByOperator),
        (Ending.Gone, _) => ("its node was removed, or has been down for too long", ReasonAgentRemoved),
        _ when state.IsFromMaster() => ("its node is down", ReasonAgentRemoved),
        (Ending.OutOfTime, _) => ("it has run for longer than its max_completion_time", ReasonMaxCompletionTimeReached),
        (Ending.Drained, _) => ("its node is drained", ReasonAgentDraining),
        (Ending.FrameworkRemoved, _) => ("its framework was removed", ReasonFrameworkRemoved),
        (_, TaskKilled) => ("it was killed", null),
        (_, TaskFinished) => ("it exited with status 0", null),
        _ when !HasRun(task.Stored) => (task.Stored.Status.Err, ReasonContainerLaunchFailed),
        _ when task.Stored.Status.Err.Contains(TaskErrors.OutOfMemory, StringComparison.Ordinal) =>
            (task.Stored.Status.Err, ReasonContainerLimitationMemory),
        _ when task.Stored.Status is { Container.ExitCode: int code } status && status.Err == TaskErrors.Exit(code) =>
            ($"Command exited with status {code}", null),
        _ => (task.Stored.Status.Err, null),
    };
}
