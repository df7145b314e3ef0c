using System.Collections.Concurrent;
using Skep.V1;

namespace Skep.Router.Balancing;

/// <summary>The tasks of all services with routes. The caller serializes its calls.</summary>
internal sealed class TaskTable(RouterOptions options, TaskHealthBoard board)
{
    private readonly Dictionary<string, ServiceTasks> _services = [];
    private readonly Dictionary<string, RouteTaskEntry> _byKey = [];
    private readonly Dictionary<string, ServiceTasks> _serviceOfTask = [];

    // Removed tasks that still have requests.
    private readonly ConcurrentDictionary<string, Task> _draining = [];

    /// <summary>The tasks of a service, which stay the same object until <see cref="Release"/>.</summary>
    public ServiceTasks Acquire(string serviceId)
    {
        if (!_services.TryGetValue(serviceId, out ServiceTasks? service))
        {
            _services[serviceId] = service = new ServiceTasks(options, board);
        }
        service.References++;
        return service;
    }

    public void Release(string serviceId)
    {
        if (--_services[serviceId].References == 0)
        {
            _services.Remove(serviceId);
        }
    }

    public void Put(string key, RouteTaskEntry entry)
    {
        if (!_byKey.TryGetValue(key, out RouteTaskEntry? known) || known.TaskId != entry.TaskId || known.ServiceId != entry.ServiceId)
        {
            Remove(key);
            Acquire(entry.ServiceId);
        }
        _byKey[key] = entry;
        (_serviceOfTask[entry.TaskId] = _services[entry.ServiceId]).Put(entry);
    }

    public void Remove(string key)
    {
        if (!_byKey.Remove(key, out RouteTaskEntry? entry))
        {
            return;
        }
        _serviceOfTask.Remove(entry.TaskId);
        var drained = Task.WhenAll(_services[entry.ServiceId].Remove(entry), Draining(entry.TaskId));
        Release(entry.ServiceId);
        if (!drained.IsCompleted)
        {
            _draining[entry.TaskId] = drained;
            drained.ContinueWith(done => _draining.TryRemove(KeyValuePair.Create(entry.TaskId, done)), TaskScheduler.Default);
        }
    }

    public Task UntilDrainedAsync(string taskId) =>
        Task.WhenAll(_serviceOfTask.GetValueOrDefault(taskId)?.UntilDrainedAsync(taskId) ?? Task.CompletedTask, Draining(taskId));

    public void WithdrawAll() => _byKey.Keys.ToList().ForEach(Remove);

    private Task Draining(string taskId) => _draining.GetValueOrDefault(taskId, Task.CompletedTask);
}
