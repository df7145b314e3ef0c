using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Agent.Endpoints;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs;

namespace Skep.Agent.Tasks;

/// <summary>The result of a step.</summary>
internal enum StepOutcome
{
    /// <summary>The status has changed, and there may be more to do.</summary>
    Moved,

    /// <summary>There is nothing to do until the task is updated.</summary>
    Idle,

    /// <summary>The step has failed temporarily.</summary>
    Retry,
}

/// <summary>
/// One step of a task towards its desired state. It decides which method of the controller to call next, and what the result means. Source
/// of states and messages: moby/swarmkit agent/exec/controller.go.
/// </summary>
internal static class TaskStep
{
    /// <summary>Executes the step, and returns the new status as a new object. It only throws if it is cancelled.</summary>
    public static async Task<(TaskStatus Status, StepOutcome Outcome)> TakeAsync(
        SwarmTask task, IController controller, TaskEndpoint? endpoint, TimeProvider time, CancellationToken ct)
    {
        TaskState state = task.Status.State;
        TaskState desired = task.DesiredState;
        try
        {
            // SHUTDOWN is the last state that the agent brings a task to.
            if (desired >= TaskState.Shutdown)
            {
                if (state >= TaskState.Complete)
                {
                    return Idle();
                }

                await (endpoint?.WithdrawAsync(ct) ?? Task.CompletedTask);
                await controller.ShutdownAsync(ct);
                return await ToAsync(TaskState.Shutdown, "shutdown");
            }

            if (state > desired)
            {
                return Idle();
            }

            // These steps continue even if the desired state is reached, to complete what was begun.
            switch (state)
            {
                case TaskState.Preparing:
                    await controller.PrepareAsync(ct);
                    return await ToAsync(TaskState.Ready, "prepared");
                case TaskState.Starting:
                    await controller.StartAsync(ct);
                    await (PortChecker.Of(task, controller, time)?.WatchAsync(ct) ?? Task.CompletedTask);
                    await ServeAsync();
                    return await ToAsync(TaskState.Running, "started");
                case TaskState.Running:
                    // Needed only for a task that was started before the node's restart.
                    await ServeAsync();
                    await (PortChecker.Of(task, controller, time)?.WatchAsync(ct) ?? controller.WaitAsync(ct));
                    return await ToAsync(TaskState.Complete, ComposeDefaults.IsExitFinal(task) ? TaskErrors.FinalExit : "finished");
            }

            if (state >= desired)
            {
                return Idle();
            }

            return state switch
            {
                TaskState.New or TaskState.Pending or TaskState.Assigned => await ToAsync(TaskState.Accepted, "accepted"),
                TaskState.Accepted => await ToAsync(TaskState.Preparing, "preparing"),
                TaskState.Ready => await ToAsync(TaskState.Starting, "starting"),
                _ => Idle(),
            };
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            throw;
        }
        catch (TaskTemporaryException e)
        {
            TaskStatus status = task.Status.Clone();
            status.Err = e.Message;
            return (status, StepOutcome.Retry);
        }
        catch (Exception e)
        {
            return (await EndedAsync(task, controller, e, time, ct), StepOutcome.Moved);
        }

        (TaskStatus, StepOutcome) Idle() => (task.Status, StepOutcome.Idle);

        Task ServeAsync() => endpoint?.ServeAsync(controller, ct) ?? Task.CompletedTask;

        async Task<(TaskStatus, StepOutcome)> ToAsync(TaskState next, string message)
        {
            TaskStatus status = task.Status.Clone();
            status.State = next;
            status.Message = next is TaskState.Ready or TaskState.Running && controller.Remarks is { Length: > 0 } remarks
                ? $"{message}; {remarks}"
                : message;
            status.Err = "";
            status.Timestamp = Timestamp.FromDateTimeOffset(time.GetUtcNow());
            await AddRuntimeAsync(status, controller, null, ct);
            return (status, StepOutcome.Moved);
        }
    }

    /// <summary>Fails a task that has exceeded its <see cref="StartLimit"/>, once it is certain that it does not run.</summary>
    /// <param name="blocked">The result of its last step.</param>
    public static async Task<(TaskStatus Status, StepOutcome Outcome)> GiveUpAsync(
        SwarmTask task, TaskStatus blocked, IController controller, TimeProvider time, CancellationToken ct)
    {
        try
        {
            await controller.ShutdownAsync(ct);
        }
        catch (TaskTemporaryException)
        {
            // A successor would get its addresses and volumes while it may be running. The status names the runtime's error.
            return (blocked, StepOutcome.Retry);
        }

        var failure = new TaskRejectedException(TaskErrors.StartTimeout(blocked.Err));
        return (await EndedAsync(task, controller, failure, time, ct), StepOutcome.Moved);
    }

    private static async Task<TaskStatus> EndedAsync(
        SwarmTask task, IController controller, Exception e, TimeProvider time, CancellationToken ct)
    {
        TaskStatus status = task.Status.Clone();
        status.State = status.State < TaskState.Starting ? TaskState.Rejected : TaskState.Failed;
        status.Err = e.Message;
        status.Timestamp = Timestamp.FromDateTimeOffset(time.GetUtcNow());
        var exit = e as TaskExitedException;
        await AddRuntimeAsync(status, controller, exit?.Status, ct);
        if (exit is not null)
        {
            status.Container ??= new ContainerStatus();
            status.Container.ExitCode = exit.ExitCode;
        }

        return status;
    }

    private static async Task AddRuntimeAsync(
        TaskStatus status, IController controller, ContainerStatus? known, CancellationToken ct)
    {
        // The container's ID is its default host name, which must resolve while it starts.
        if (status.State == TaskState.Starting && controller.ContainerId is { } id)
        {
            status.Container = new() { ContainerId = id };
        }

        // A task that has not run has no other container status to report.
        if (status.State < TaskState.Running || status.State == TaskState.Rejected)
        {
            return;
        }

        try
        {
            status.Container = known ?? await controller.GetContainerStatusAsync(ct) ?? status.Container ?? new ContainerStatus();
            if (status.State == TaskState.Running)
            {
                status.PortStatus = await controller.GetPortStatusAsync(ct);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException || !ct.IsCancellationRequested)
        {
            // The task's state is more important than its container's, so on an error the last known container status stays.
            status.Container ??= new ContainerStatus();
        }
    }
}
