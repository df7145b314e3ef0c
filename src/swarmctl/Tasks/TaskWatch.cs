using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>Waits for tasks to run or to end.</summary>
internal static class TaskWatch
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The task; null if it is gone.</summary>
    public static async Task<SwarmTask?> FindAsync(Session s, string id, CancellationToken ct)
    {
        try
        {
            return (await s.Control.GetTaskAsync(new() { TaskId = id }, cancellationToken: ct)).Task;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>The first task of a service, once it has reached a state. Prints what it waits for.</summary>
    public static async Task<SwarmTask> FirstAsync(Session s, string serviceId, CancellationToken ct, TaskState state = TaskState.Running)
    {
        string said = "";
        DateTimeOffset begun = s.Now;
        while (true)
        {
            SwarmTask? task = await TasksAsync(s, serviceId, ct) is [var first, ..] ? first : null;
            if (task?.Status?.State >= state)
            {
                return task;
            }
            string reason = task?.Status is { } status ? status.Err.Length > 0 ? status.Err : status.Message : "";
            if (reason.Length > 0 && reason != said && s.Now - begun > TimeSpan.FromSeconds(1))
            {
                said = reason;
                string cause = reason.Replace("waiting, because ", "because ", StringComparison.Ordinal)
                    .Replace("waiting for ", "for ", StringComparison.Ordinal);
                s.Errors.WriteLine($"Waiting: {WireNames.Of(task!.Status.State)}, {cause}");
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }

    /// <summary>The task that replaces another, once it runs; null if none will.</summary>
    public static async Task<SwarmTask?> NextRunningAsync(Session s, SwarmTask ended, CancellationToken ct)
    {
        while (true)
        {
            SwarmTask? next = (await TasksAsync(s, ended.ServiceId, ct)).FirstOrDefault(
                t => t.Slot == ended.Slot && (t.Slot > 0 || t.NodeId == ended.NodeId) && t.DesiredState <= TaskState.Running);
            if (next is null)
            {
                return null;
            }
            if (next.Status?.State == TaskState.Running)
            {
                return next;
            }
            if (next.Status?.State > TaskState.Running && next.DesiredState == TaskState.Running && HasNoRestart(next))
            {
                return null;
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }

    /// <summary>The task once it has ended; null if it is gone.</summary>
    public static async Task<SwarmTask?> EndAsync(Session s, string id, CancellationToken ct)
    {
        while (true)
        {
            SwarmTask? task = await FindAsync(s, id, ct);
            if (task?.Status is not { State: <= TaskState.Running })
            {
                return task;
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }

    /// <summary>
    /// Whether a task ends soon. Its viewer ends a moment before the managers know that the program has. The request is retried during a
    /// leader election.
    /// </summary>
    public static async Task<bool> EndsWithinAsync(Session s, string id, TimeSpan timeout, CancellationToken ct)
    {
        long start = s.Time.GetTimestamp();
        while (s.Time.GetElapsedTime(start) < timeout)
        {
            try
            {
                if ((await FindAsync(s, id, ct))?.Status is not { State: <= TaskState.Running })
                {
                    return true;
                }
            }
            catch (RpcException e)
                when (e.StatusCode == StatusCode.Unavailable && ControlConnection.Unreachable(e, s.Connection.Socket) is null)
            {
                // The local manager responds, but there is no leader.
            }
            await Task.Delay(Pause, s.Time, ct);
        }
        return false;
    }

    private static bool HasNoRestart(SwarmTask task) =>
        task.Spec?.Restart?.Condition is RestartPolicy.Types.RestartCondition.None
        || (ServiceDefaults.RestartConditionAfter(task) is RestartPolicy.Types.RestartCondition.OnFailure
            && task.Status.State == TaskState.Complete);

    public static async Task<IReadOnlyList<SwarmTask>> TasksAsync(Session s, string serviceId, CancellationToken ct) =>
        (await s.Control.ListTasksAsync(new() { Filters = new() { ServiceIds = { serviceId } } }, cancellationToken: ct)).Tasks;
}
