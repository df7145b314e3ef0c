using Skep.V1;

namespace Skep.Router.Balancing;

/// <summary>The tasks of one service. A task gets a backend when the first request for a port needs it.</summary>
internal sealed class ServiceTasks(RouterOptions options, TaskHealthBoard board)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, KnownTask> _tasks = [];
    private readonly Dictionary<TaskPort, BackendPool> _pools = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _held;
    private int _active;

    /// <summary>The number of entries that refer to it.</summary>
    public int References { get; set; }

    /// <summary>Completes when a task next starts to serve, or becomes reachable.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Returns the new number of requests that wait for a task.</summary>
    public int AddHeld(int change) => Interlocked.Add(ref _held, change);

    /// <summary>Returns the new number of requests in flight.</summary>
    public int AddActive(int change) => Interlocked.Add(ref _active, change);

    public BackendPool OnPort(TaskPort port)
    {
        lock (_gate)
        {
            return _pools.TryGetValue(port, out BackendPool? pool) ? pool : _pools[port] = new BackendPool(this, port);
        }
    }

    public void Put(RouteTaskEntry entry)
    {
        lock (_gate)
        {
            Dictionary<TaskPort, Backend> byPort = _tasks.TryGetValue(entry.TaskId, out KnownTask? known) ? known.ByPort : [];
            _tasks[entry.TaskId] = new(entry, byPort);
            foreach (BackendPool pool in _pools.Values)
            {
                pool.Serving = null;
            }
            foreach (Backend backend in byPort.Values)
            {
                backend.Update(entry);
            }
        }
        if (entry.Serving)
        {
            Signal();
        }
    }

    /// <summary>Returns a task that completes when its last request has.</summary>
    public Task Remove(RouteTaskEntry entry)
    {
        lock (_gate)
        {
            Task drained = UntilDrainedAsync(entry.TaskId);
            _tasks.Remove(entry.TaskId);
            return drained;
        }
    }

    public Task UntilDrainedAsync(string taskId)
    {
        lock (_gate)
        {
            if (!_tasks.TryGetValue(taskId, out KnownTask? task))
            {
                return Task.CompletedTask;
            }

            // After a change of leader, a drain can arrive before the withdrawal, which takes another stream.
            Put(new RouteTaskEntry(task.Entry) { Serving = false });
            return Task.WhenAll(task.ByPort.Values.Select(static backend => backend.UntilDrainedAsync()));
        }
    }

    public Backend[] Refresh(BackendPool pool)
    {
        lock (_gate)
        {
            return pool.Serving ??=
            [
                .. from task in _tasks.Values
                   where task.Entry.Serving
                   select task.ByPort.GetValueOrDefault(pool.Port)
                       ?? (task.ByPort[pool.Port] = new Backend(task.Entry, pool, options, board, Signal)),
            ];
        }
    }

    private void Signal() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private sealed record KnownTask(RouteTaskEntry Entry, Dictionary<TaskPort, Backend> ByPort);
}
