using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Agent.Endpoints;
using Skep.Agent.Executors;
using Skep.Agent.Logs;
using Skep.Agent.Volumes;
using Skep.Api;
using Skep.Linux;

namespace Skep.Agent.Tasks;

/// <summary>
/// Brings one task to its desired state and monitors it. An update interrupts the current step; the next step starts with the status
/// reached.
/// </summary>
internal sealed class TaskManager : IDisposable
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxWaitInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly IController? _controller;
    private readonly TaskEndpoint? _endpoint;
    private readonly ImageVolumeWatch? _imageVolumes;
    private readonly Func<TaskManager, TaskStatus, ValueTask> _moved;
    private readonly Func<SwarmTask, CancellationToken, ValueTask<string?>> _whyWait;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _running;
    private readonly StartLimit _startLimit;

    // Completes when its process has ended, even if that cannot be reported yet, or when it is no longer managed.
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _stopsWithMachine;
    private SwarmTask _task;
    private Task? _release;
    private Task? _watchingImageVolumes;
    private string _portProblem = "";
    private string _containerProblem = "";

    // The error of a running task whose runtime responds: the two above.
    private string _note = "";
    private bool _updated;
    private CancellationTokenSource? _step;
    private TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts managing the task.</summary>
    /// <param name="task">The task with its initial status; from now on only this object changes it.</param>
    /// <param name="controller">Runs the task; null if no executor accepts it, which its status then says.</param>
    /// <param name="endpoint">Its part in the node's networking; null for none.</param>
    /// <param name="moved">Called with every new status, before the next step.</param>
    /// <param name="whyWait">Returns why the task may not be prepared or started yet, or null.</param>
    public TaskManager(
        SwarmTask task,
        IController? controller,
        TaskEndpoint? endpoint,
        Func<TaskManager, TaskStatus, ValueTask> moved,
        Func<SwarmTask, CancellationToken, ValueTask<string?>> whyWait,
        TimeProvider time,
        ILogger logger,
        ImageVolumeWatch? imageVolumes = null)
    {
        (_task, _controller, _moved, _whyWait, _time, _logger) = (task, controller, moved, whyWait, time, logger);
        (_endpoint, _imageVolumes, _startLimit) = (endpoint, imageVolumes, new(time));
        if (TaskErrors.IsStoppingWithMachine(task.Status))
        {
            // The power went off before the task had stopped. Its end is still no failure.
            _ = StopWithMachineAsync();
        }

        _running = Task.Run(RunAsync);
    }

    /// <summary>The current task; do not change it.</summary>
    public SwarmTask Current
    {
        get
        {
            lock (_gate)
            {
                return _task;
            }
        }
    }

    public IController? Controller => _controller;

    public TaskEndpoint? Endpoint => _endpoint;

    /// <summary>Gets the end of the task's log before the removal.</summary>
    public KeptLogs? Logs { get; init; }

    /// <summary>Applies a newer definition, unless its desired state is an earlier one.</summary>
    public void Update(SwarmTask task)
    {
        CancellationTokenSource? step;
        lock (_gate)
        {
            if (task.DesiredState < _task.DesiredState || SameButForStatus(task, _task))
            {
                return;
            }

            SwarmTask next = task.Clone();
            next.Status = _task.Status;
            _task = next;
            _updated = true;
            _woken.TrySetResult();
            step = _step;
        }

        try
        {
            step?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The step has just ended by itself.
        }
    }

    /// <summary>Stops the task if it has started, although the managers want it to run. They replace it like any that has ended.</summary>
    public Task StopWithMachineAsync()
    {
        SwarmTask task = Current;
        if (!HasStarted(task))
        {
            return Task.CompletedTask;
        }

        if (task.DesiredState < TaskState.Shutdown && !_ended.Task.IsCompleted)
        {
            _stopsWithMachine = true;
            Update(new(task) { DesiredState = TaskState.Shutdown });
        }

        return _ended.Task;
    }

    /// <summary>Shows in a running task's status that a port could not be opened; an empty text removes it.</summary>
    public ValueTask NotePortProblemAsync(string problem)
    {
        Volatile.Write(ref _portProblem, problem);
        return ShowNotesAsync();
    }

    /// <inheritdoc cref="ITaskDependencies.ReportProblemAsync"/>
    public ValueTask NoteContainerProblemAsync(string problem)
    {
        Volatile.Write(ref _containerProblem, problem);
        return ShowNotesAsync();
    }

    /// <summary>Stops managing the task, which continues to run.</summary>
    public async Task CloseAsync()
    {
        await EndAsync();
        if (_controller is not null)
        {
            await _controller.DisposeAsync();
        }

        Dispose();
    }

    /// <summary>Stops managing the task and removes it completely; tries again until this succeeds.</summary>
    public async Task RemoveAsync(CancellationToken ct)
    {
        await EndAsync();
        if (_controller is null)
        {
            return;
        }

        await (_endpoint?.WithdrawAsync(ct) ?? Task.CompletedTask);
        if ((_imageVolumes is not null || Logs is not null) && HasStarted(Current))
        {
            await RetryAsync(_controller.ShutdownAsync, ct);
            await (_imageVolumes?.ReportBeforeRemovalAsync(Current, ct) ?? Task.CompletedTask);
        }

        await (Logs?.FinishAsync(Current.Id) ?? Task.CompletedTask);
        await RetryAsync(_controller.RemoveAsync, ct);
        await ReleaseNetworksAsync(ct);
        await _controller.DisposeAsync();
        Dispose();
    }

    /// <summary>Takes a task that has ended off its networks. Later calls wait for the first.</summary>
    public Task ReleaseNetworksAsync(CancellationToken ct)
    {
        Task removal = _endpoint?.RemoveAsync() ?? Task.CompletedTask;
        lock (_gate)
        {
            return _release ??= Task.Run(
                async () =>
                {
                    // A network's tunnel goes before its bridge.
                    await removal;
                    await (_controller is null ? Task.CompletedTask : RetryAsync(_controller.ReleaseNetworksAsync, ct));
                },
                CancellationToken.None);
        }
    }

    public void Dispose() => _stopping.Dispose();

    private static TimeSpan Delay(int failures) => Backoff.After(failures + 1, FirstDelay, MaxDelay);

    // The engine creates a missing volume together with the container.
    private static bool IsAboutToUseVolumes(SwarmTask task) =>
        task is { Status.State: TaskState.Preparing, DesiredState: >= TaskState.Ready and < TaskState.Shutdown }
            or { Status.State: TaskState.Ready, DesiredState: TaskState.Running or TaskState.Complete };

    public static bool HasStarted(SwarmTask task) => task.Status.State is TaskState.Starting or TaskState.Running;

    private static bool SameButForStatus(SwarmTask a, SwarmTask b)
    {
        (SwarmTask? x, SwarmTask? y) = (a.Clone(), b.Clone());
        (x.Status, y.Status, x.Meta, y.Meta) = (null, null, null, null);
        return x.Equals(y);
    }

    private async ValueTask ShowNotesAsync()
    {
        TaskStatus status;
        lock (_gate)
        {
            string note = string.Join("; ", ((string[])[_portProblem, _containerProblem]).Where(static text => text.Length > 0));
            if (_note == note)
            {
                return;
            }

            _note = note;
            if (_task.Status.State != TaskState.Running)
            {
                return;
            }

            status = _task.Status.Clone();
            status.Err = note;
            status.Timestamp = Timestamp.FromDateTimeOffset(_time.GetUtcNow());
            SetStatus(status);
        }

        await _moved(this, status);
    }

    private async Task RetryAsync(Func<CancellationToken, Task> remove, CancellationToken ct)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                await remove(ct);
                return;
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                TaskLog.RemoveFailed(_logger, _task.Id, e.Message, Delay(failures).TotalMilliseconds);
                await Task.Delay(Delay(failures), _time, ct);
            }
        }
    }

    private async Task EndAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _ended.TrySetResult();
        await (_watchingImageVolumes ?? Task.CompletedTask);
    }

    private async Task WatchImageVolumesAsync(ImageVolumeWatch watch)
    {
        try
        {
            await watch.RunAsync(() => Current, _stopping.Token);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The task is removed, or the node is stopping.
        }
        catch (Exception e)
        {
            TaskLog.ManagerFailed(_logger, _task.Id, e.Message);
        }
    }

    // Returns why the end of a task cannot be accepted yet, or null.
    private async Task<string?> ReportImageVolumesAsync(SwarmTask before, TaskStatus after, CancellationToken ct) =>
        _imageVolumes is not null && HasStarted(before) && after.State > TaskState.Running
            ? await _imageVolumes.ReportLastAsync(Current, ct)
            : null;

    private async Task RunAsync()
    {
        if (_controller is null)
        {
            return;
        }

        int failures = 0;
        while (!_stopping.IsCancellationRequested)
        {
            using var step = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            SwarmTask task;
            bool updated;
            lock (_gate)
            {
                (task, updated, _updated, _step) = (_task, _updated, false, step);
                if (_woken.Task.IsCompleted)
                {
                    _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
                }
            }

            try
            {
                if (updated)
                {
                    await _controller.UpdateAsync(task, step.Token);
                }

                if (await TryClearErrorAsync(task, step.Token))
                {
                    continue;
                }

                if (IsAboutToUseVolumes(task) && await _whyWait(task, step.Token) is { } reason)
                {
                    await AcceptAsync(task, new(task.Status) { Err = reason }, StepOutcome.Retry);
                    failures++;
                    await PauseAsync(Backoff.After(failures, FirstDelay, MaxWaitInterval), null);
                    continue;
                }

                if (_imageVolumes is not null && HasStarted(task))
                {
                    _watchingImageVolumes ??= WatchImageVolumesAsync(_imageVolumes);
                }

                (TaskStatus status, StepOutcome outcome) = await TakeStepAsync(task, _controller, step.Token);
                if (await ReportImageVolumesAsync(task, status, step.Token) is { } failure)
                {
                    (status, outcome) = (new(task.Status) { Err = failure }, StepOutcome.Retry);
                }

                await AcceptAsync(task, status, outcome);
                failures = outcome == StepOutcome.Retry ? failures + 1 : 0;
                if (outcome != StepOutcome.Moved)
                {
                    await PauseAsync(outcome == StepOutcome.Idle ? null : Delay(failures - 1), status);
                }
            }
            catch (OperationCanceledException) when (step.IsCancellationRequested)
            {
                failures = 0;
            }
            catch (Exception e)
            {
                // A bug or a full disk. The task must not stay without a manager.
                TaskLog.ManagerFailed(_logger, task.Id, e.Message);
                await PauseAsync(Delay(failures++), null);
            }
            finally
            {
                lock (_gate)
                {
                    _step = null;
                }
            }
        }
    }

    private async Task<(TaskStatus Status, StepOutcome Outcome)> TakeStepAsync(SwarmTask task, IController controller, CancellationToken ct)
    {
        if (_stopsWithMachine && HasStarted(task) && !TaskErrors.IsStoppingWithMachine(task.Status))
        {
            var now = _time.GetUtcNow().ToTimestamp();
            return (new(task.Status) { Message = TaskErrors.StoppingWithMachine, Timestamp = now }, StepOutcome.Moved);
        }

        (TaskStatus status, StepOutcome outcome) = await TaskStep.TakeAsync(task, controller, _endpoint, _time, ct);
        bool isOverdue = _startLimit.Count(task, status, outcome);
        if (isOverdue)
        {
            (status, outcome) = await TaskStep.GiveUpAsync(task, status, controller, _time, ct);
        }

        if (_stopsWithMachine && outcome == StepOutcome.Moved && status.State == TaskState.Shutdown)
        {
            status.Message = TaskErrors.MachineShutdown;
        }

        if (status.State > TaskState.Running)
        {
            _ended.TrySetResult();
        }

        return (status, outcome);
    }

    // Waiting for a running task returns only at its end, so nothing else would remove the error of a runtime that has recovered.
    private async Task<bool> TryClearErrorAsync(SwarmTask task, CancellationToken ct)
    {
        if (task is not { Status: { State: TaskState.Running, Err.Length: > 0 }, DesiredState: <= TaskState.Complete }
            || task.Status.Err == Volatile.Read(ref _note))
        {
            return false;
        }

        try
        {
            await _controller!.CheckRuntimeAsync(ct);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            // The next step meets the same error, and reports it.
            return false;
        }

        await AcceptAsync(task, new(task.Status) { Err = "" }, StepOutcome.Retry);
        return true;
    }

    private async Task AcceptAsync(SwarmTask before, TaskStatus status, StepOutcome outcome)
    {
        TaskStatus from = before.Status;
        if (outcome == StepOutcome.Idle || (outcome == StepOutcome.Retry && from.Err == status.Err))
        {
            return;
        }

        lock (_gate)
        {
            if (status.State == TaskState.Running && status.Err.Length == 0)
            {
                status.Err = _note;
            }

            SetStatus(status);
        }

        TaskLog.Moved(_logger, before.Id, from.State, status.State, status.Message);
        if (status.State is TaskState.Failed or TaskState.Rejected)
        {
            TaskLog.Ended(_logger, before.Id, status.State, status.Err);
        }

        await _moved(this, status);
    }

    private async Task PauseAsync(TimeSpan? delay, TaskStatus? why)
    {
        Task woken;
        lock (_gate)
        {
            woken = _woken.Task;
        }

        if (delay is { } length)
        {
            if (why is not null)
            {
                TaskLog.Retrying(_logger, _task.Id, why.State, why.Err, length.TotalMilliseconds);
            }

            using var timer = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            await Task.WhenAny(woken, Task.Delay(length, _time, timer.Token));
            await timer.CancelAsync();
        }
        else
        {
            await Task.WhenAny(woken, Task.Delay(Timeout.Infinite, _stopping.Token));
        }
    }

    // Creates a new object, because others may be reading the old one.
    private void SetStatus(TaskStatus status)
    {
        SwarmTask next = _task.Clone();
        next.Status = status;
        _task = next;
    }
}
