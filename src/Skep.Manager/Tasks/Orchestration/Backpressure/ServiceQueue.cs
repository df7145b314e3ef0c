using System.Collections.Concurrent;

namespace Skep.Manager.Orchestration;

/// <summary>The services with tasks that wait to be created. Only the orchestrator changes it; any thread may read it.</summary>
internal sealed class ServiceQueue
{
    private readonly ConcurrentDictionary<string, (long Tasks, long Arrival)> _services = new(StringComparer.Ordinal);
    private long _arrivals;
    private long _batches;
    private long _tasks;

    /// <summary>The queued tasks of all services.</summary>
    public long Tasks => Volatile.Read(ref _tasks);

    public long TasksOf(string serviceId) => _services.GetValueOrDefault(serviceId).Tasks;

    /// <summary>The queued services, with the fewest tasks first. Every fourth batch goes by arrival, so that none starves.</summary>
    public IEnumerable<string> InTurn(bool isBatch)
    {
        bool byArrival = isBatch && ++_batches % 4 == 0;
        return _services.ToArray().OrderBy(s => (byArrival ? 0 : s.Value.Tasks, s.Value.Arrival)).Select(static s => s.Key);
    }

    public void Set(string serviceId, long tasks)
    {
        (long before, long arrival) = _services.GetValueOrDefault(serviceId);
        if (tasks > 0)
        {
            _services[serviceId] = (tasks, before > 0 ? arrival : _arrivals++);
        }
        else if (before > 0)
        {
            _services.TryRemove(serviceId, out _);
        }
        Volatile.Write(ref _tasks, _tasks + tasks - before);
    }

    public void Clear()
    {
        _services.Clear();
        Volatile.Write(ref _tasks, 0);
    }
}
