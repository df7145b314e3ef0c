using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Agent.Displays;
using Skep.Agent.Endpoints;
using Skep.Agent.Executors;
using Skep.Agent.Logs;
using Skep.Agent.Volumes;
using Skep.Api;
using Skep.Specs.Templates;

namespace Skep.Agent.Tasks;

/// <summary>
/// All tasks of the node. It stores the tasks that managers assign, runs each of them with its own manager, and reports their states.
/// </summary>
internal sealed class Worker : IAsyncDisposable
{
    private static readonly TimeSpan OrphanRetry = TimeSpan.FromSeconds(5);

    private readonly TaskStore _store;
    private readonly IExecutor _executor;
    private readonly StatusReports _reports;
    private readonly Func<NodeDescription?> _node;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly NodeEndpoints _endpoints;
    private readonly Lock _takingOn = new();
    private readonly AssignedObjects _objects = new();
    private readonly ConcurrentDictionary<string, TaskManager> _managers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SwarmTask> _removing = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, byte> _startedWithoutLeader = new(StringComparer.Ordinal);
    private readonly BackgroundWork _background;
    private readonly CancellationTokenSource _stopping = new();
    private Task? _removingOrphans;

    public Worker(
        TaskStore store,
        IExecutor executor,
        StatusReports reports,
        TaskDisplays displays,
        NodeEndpoints endpoints,
        Func<NodeDescription?> node,
        TimeProvider time,
        ILogger logger)
    {
        (_store, _executor, _reports, Displays, _node, _time, _logger) = (store, executor, reports, displays, node, time, logger);
        _endpoints = endpoints;
        _background = new(logger, _stopping.Token);
        endpoints.Noted += OnPortProblem;
    }

    /// <summary>Called for every new task.</summary>
    public event Action<TaskManager>? Added;

    /// <summary>Checks the volumes of tasks with the leader; null to start them unchecked.</summary>
    public VolumeReports? Volumes { get; init; }

    /// <summary>Keeps the logs of tasks; null to keep none.</summary>
    public KeptLogs? Logs { get; init; }

    /// <summary>The displays of this node's tasks.</summary>
    public TaskDisplays Displays { get; }

    /// <summary>While set, no task starts. Those that wait start after the boot, or are replaced when the node is down.</summary>
    public bool IsShuttingDown
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>The tasks that are no longer assigned, and may still be stopping.</summary>
    public IEnumerable<SwarmTask> Removing => _removing.Values;

    /// <summary>The managers of this node's tasks.</summary>
    public IEnumerable<TaskManager> Managers => _managers.Values;

    /// <summary>
    /// Continues with the tasks from before the restart, without interrupting them, and removes containers and processes that belong to no
    /// task.
    /// </summary>
    public void Resume()
    {
        // Before any task can start and record a later use.
        IEnumerable<SwarmTask> started = _store.Tasks.Where(static t => t.Status is not null && TaskManager.HasStarted(t));
        Task noting = Volumes?.NoteResumedAsync(started) ?? Task.CompletedTask;
        _background.Run(() => noting);
        foreach (SwarmTask task in _store.Tasks.OrderByDescending(static t => t.DesiredState))
        {
            TakeOn(task.Clone());
        }

        if (_store.Tasks.Count > 0)
        {
            TaskLog.Resumed(_logger, _store.Tasks.Count);
        }

        TaskEndpoint[] running =
            [.. Managers.Where(static m => m.Current.Status.State == TaskState.Running).Select(static m => m.Endpoint!)];
        _background.Run(() => _endpoints.StartAsync(running, _stopping.Token));
        var known = _store.Tasks.Select(t => t.Id).ToHashSet(StringComparer.Ordinal);
        Displays.RemoveUnknown(known);
        _removingOrphans = _background.RunAsync(() => RemoveOrphansAsync(known));
    }

    /// <summary>
    /// Applies a message from a manager. Calls must not overlap. If the message cannot be stored, new tasks are rejected, because a
    /// restarted agent would not know them. Other changes still apply, so that a node with a full disk can be drained.
    /// </summary>
    public async Task ApplyAsync(AssignmentsMessage message, CancellationToken ct)
    {
        _objects.Apply(message);
        var given = new Dictionary<string, SwarmTask>(StringComparer.Ordinal);
        var removed = new HashSet<string>(StringComparer.Ordinal);
        foreach (AssignmentChange? change in message.Changes)
        {
            if (change.Assignment?.Task is not { } task)
            {
                continue;
            }

            if (change.Action == AssignmentChange.Types.AssignmentAction.Update)
            {
                given[task.Id] = task;
                removed.Remove(task.Id);
            }
            else if (!given.Remove(task.Id) || _managers.ContainsKey(task.Id))
            {
                removed.Add(task.Id);
            }
        }

        if (message.Type == AssignmentsMessage.Types.Type.Complete)
        {
            removed = _managers.Keys.Where(id => !given.ContainsKey(id)).ToHashSet(StringComparer.Ordinal);
        }

        string? rejection = null;
        try
        {
            await _store.PutAsync(given.Values, removed, ct);
        }
        catch (IOException e)
        {
            rejection = $"the node cannot write to its state directory: {e.Message}";
        }

        // Tasks that stop come first, so that a task that starts finds them stopping.
        foreach (string id in removed)
        {
            Drop(id);
        }
        foreach (SwarmTask task in given.Values.OrderByDescending(static t => t.DesiredState))
        {
            if (_managers.TryGetValue(task.Id, out TaskManager? manager))
            {
                Update(manager, task);
            }
            else
            {
                TakeOn(task.Clone(), rejection);
            }
        }
    }

    /// <summary>Starts a prepared task before a manager says so, and without the leader's check of its volumes.</summary>
    public void StartWithoutLeader(string taskId)
    {
        if (_managers.TryGetValue(taskId, out TaskManager? manager))
        {
            _startedWithoutLeader[taskId] = 0;
            manager.Update(new(manager.Current) { DesiredState = TaskState.Running });
        }
    }

    /// <summary>Stops the containers and processes, and removes nothing. Another machine runs these tasks.</summary>
    public Task StopAllAsync(CancellationToken ct) => Task.WhenAll(Managers.Select(async manager =>
    {
        try
        {
            await (manager.Controller?.ShutdownAsync(ct) ?? Task.CompletedTask);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            VolumeLog.NotStopped(_logger, manager.Current.Id, e.Message);
        }
    }));

    /// <summary>Removes all tasks, for a node that leaves its cluster; returns when nothing is left of them.</summary>
    public async Task RemoveAllAsync(CancellationToken ct)
    {
        await ApplyAsync(new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Complete }, ct);
        await UntilRemovedAsync().WaitAsync(ct);
    }

    /// <summary>Sets <see cref="IsShuttingDown"/>, and records that in the tasks, because the power may go off before they stop.</summary>
    public void BeginShutdown()
    {
        IsShuttingDown = true;
        foreach (TaskManager manager in Managers.Where(static m => TaskManager.HasStarted(m.Current)))
        {
            _background.Run(() => StoreLatestAsync(manager));
        }

        // The task may have stored a later status meanwhile, which must stay the last.
        async Task StoreLatestAsync(TaskManager manager)
        {
            SwarmTask? stored = null;
            while (!ReferenceEquals(stored, manager.Current))
            {
                stored = manager.Current;
                await StoreStatusAsync(stored, stored.Status);
            }
        }
    }

    /// <summary>Waits for the removals that have begun, except that of orphans: an unavailable engine may never list them.</summary>
    public Task UntilRemovedAsync() => Task.WhenAll(_background.Running.Where(task => task != _removingOrphans));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (Logs?.StopAsync() ?? Task.CompletedTask);
        await Task.WhenAll(_managers.Values.Select(m => m.CloseAsync()));
        _endpoints.Noted -= OnPortProblem;
        await _endpoints.StopAsync();
        await Task.WhenAll(_background.Running);
        _stopping.Dispose();
    }

    private void Update(TaskManager manager, SwarmTask task)
    {
        SwarmTask current = manager.Current;

        // A manager may have acknowledged a report and crashed before it had stored it.
        if ((task.Status?.State ?? TaskState.New) < current.Status.State)
        {
            _reports.Put(task.Id, current.Status);
        }

        manager.Update(task);
    }

    private void TakeOn(SwarmTask task, string? rejection = null)
    {
        task.Status ??= new TaskStatus();
        TaskState before = task.Status.State;
        if (rejection is not null && before < TaskState.Starting)
        {
            var now = Timestamp.FromDateTimeOffset(_time.GetUtcNow());
            task.Status = new TaskStatus { State = TaskState.Rejected, Message = "storing failed", Err = rejection, Timestamp = now };
            TaskLog.Ended(_logger, task.Id, TaskState.Rejected, rejection);
        }

        var endpoint = new TaskEndpoint(task, _endpoints);
        IController? controller = Resolve(task, endpoint);
        TaskStatus status = task.Status;
        bool hasEnded = status.State > TaskState.Running;
        if (!hasEnded)
        {
            _endpoints.Network.Put(task);
        }

        // Runs before the task advances, so statuses are queued in order and the last one wins.
        _reports.Put(task.Id, status, IsInterim(status, task));
        if (status.State != before)
        {
            Task stored = _store.PutStatusAsync(task.Id, status, CancellationToken.None).AsTask();
            _background.Run(() => stored);
        }

        ImageVolumeWatch? imageVolumes = controller is IImageVolumeController container && Volumes is not null && task.ServiceId.Length > 0
            ? new(container, Volumes, _time)
            : null;
        TaskManager manager;
        lock (_takingOn)
        {
            manager = new(task, controller, hasEnded ? null : endpoint, OnMovedAsync, WhyWaitAsync, _time, _logger, imageVolumes)
            {
                Logs = Logs,
            };
            _managers[task.Id] = manager;
        }
        Logs?.Observe(task, controller);
        Added?.Invoke(manager);
    }

    private IController? Resolve(SwarmTask task, TaskEndpoint endpoint)
    {
        TaskStatus status = task.Status.Clone();
        status.Timestamp = Timestamp.FromDateTimeOffset(_time.GetUtcNow());
        try
        {
            SwarmTask expanded = Expanded(task);
            IController controller = _executor.CreateController(expanded, new TaskDependencies(_objects, expanded, _node)
            {
                Display = Displays.OpenFor(expanded),
                Network = endpoint,
                OnProblem = problem => NoteAsync(task.Id, manager => manager.NoteContainerProblemAsync(problem)),
            });
            if (status.State < TaskState.Accepted)
            {
                (status.State, status.Message, status.Err) = (TaskState.Accepted, "accepted", "");
                task.Status = status;
            }

            return controller;
        }
        catch (Exception e)
        {
            (status.Message, status.Err) = ("resolving controller failed", e.Message);
            if (status.State < TaskState.Starting)
            {
                status.State = TaskState.Rejected;
            }
            else if (status.State <= TaskState.Running)
            {
                status.State = TaskState.Failed;
            }

            task.Status = status;
            TaskLog.Ended(_logger, task.Id, status.State, status.Err);
            return null;
        }
    }

    private SwarmTask Expanded(SwarmTask task)
    {
        try
        {
            return TaskSpecReader.WithTemplatesExpanded(task, _node());
        }
        catch (TemplateException) when (task.Status.State >= TaskState.Running)
        {
            // An earlier version, which supported more templates, has started the task with the expanded values.
            return task;
        }
    }

    private void Drop(string id)
    {
        if (!_managers.TryGetValue(id, out TaskManager? manager))
        {
            return;
        }

        _removing[id] = new(manager.Current) { DesiredState = TaskState.Remove };
        _managers.TryRemove(id, out _);
        _startedWithoutLeader.TryRemove(id, out _);
        _reports.Forget(id);
        _background.Run(async () =>
        {
            await manager.RemoveAsync(_stopping.Token);
            _removing.TryRemove(id, out _);
            Displays.Remove(id);
        });
    }

    private async ValueTask<string?> WhyWaitAsync(SwarmTask task, CancellationToken ct)
    {
        bool isStarting = task.Status.State == TaskState.Ready;
        IEnumerable<SwarmTask> others = _managers.Select(static m => m.Value.Current).Concat(_removing.Select(static r => r.Value));
        if (isStarting && VolumeWriters.WhyWait(task, others) is { } reason)
        {
            return reason;
        }

        string? ofVolumes =
            Volumes is null || _startedWithoutLeader.ContainsKey(task.Id) ? null : await Volumes.WhyWaitAsync(task, isStarting, ct);
        return IsShuttingDown ? "its machine is shutting down" : ofVolumes;
    }

    private static bool IsInterim(TaskStatus status, SwarmTask task) =>
        status.State < TaskState.Running && status.State < task.DesiredState;

    private async ValueTask OnMovedAsync(TaskManager manager, TaskStatus status)
    {
        string id = manager.Current.Id;
        Logs?.Observe(manager.Current, manager.Controller);
        if (status.State == TaskState.Starting && Volumes is not null)
        {
            await Volumes.NoteStartAsync(manager.Current);
        }

        if (status.State > TaskState.Running)
        {
            // Begins before the report, after which the managers may give the task's addresses to another task.
            Task release = manager.ReleaseNetworksAsync(_stopping.Token);
            _background.Run(() => release);
        }

        _reports.Put(id, status, IsInterim(status, manager.Current));
        if (status.State > TaskState.Running)
        {
            Displays.Close(id);
        }

        // Also during shutdown: the next run must know what was reported to the managers.
        await StoreStatusAsync(manager.Current, status);
    }

    private ValueTask StoreStatusAsync(SwarmTask task, TaskStatus status)
    {
        bool stopsWithMachine = IsShuttingDown && task.Spec?.Attachment is null && status.State is TaskState.Starting or TaskState.Running;
        TaskStatus stored = stopsWithMachine ? new(status) { Message = TaskErrors.StoppingWithMachine } : status;
        return _store.PutStatusAsync(task.Id, stored, CancellationToken.None);
    }

    private void OnPortProblem(string taskId, string problem) => _ = NoteAsync(taskId, manager => manager.NotePortProblemAsync(problem));

    private Task NoteAsync(string taskId, Func<TaskManager, ValueTask> note) => _background.RunAsync(() =>
    {
        // A task's manager starts before it is in the dictionary.
        lock (_takingOn)
        {
            return _managers.TryGetValue(taskId, out TaskManager? manager) ? note(manager).AsTask() : Task.CompletedTask;
        }
    });

    private async Task RemoveOrphansAsync(HashSet<string> known)
    {
        string reported = "";
        while (true)
        {
            try
            {
                await _executor.RemoveOrphansAsync(known, _stopping.Token);
                return;
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested)
            {
                // Log the same error only once, for example on a node without an engine.
                if (e.Message != reported)
                {
                    reported = e.Message;
                    TaskLog.OrphansKept(_logger, reported, OrphanRetry.TotalMilliseconds);
                }

                await Task.Delay(OrphanRetry, _time, _stopping.Token);
            }
        }
    }
}
