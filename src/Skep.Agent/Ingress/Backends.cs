using System.Net;

namespace Skep.Agent.Ingress;

/// <summary>The local tasks behind a published port; connections go to them round-robin. Thread-safe.</summary>
internal sealed class Backends
{
    private readonly Lock _gate = new();
    private volatile IReadOnlyList<(string TaskId, IPEndPoint Address)> _all = [];
    private int _turn = -1;

    public bool IsEmpty => _all.Count == 0;

    public IEnumerable<string> TaskIds => _all.Select(b => b.TaskId);

    /// <summary>Adds a task, or changes its address.</summary>
    public void Set(string taskId, IPEndPoint address)
    {
        lock (_gate)
        {
            _all = [.. _all.Where(b => b.TaskId != taskId), (taskId, address)];
        }
    }

    public bool Remove(string taskId)
    {
        lock (_gate)
        {
            var rest = _all.Where(b => b.TaskId != taskId).ToList();
            bool found = rest.Count < _all.Count;
            _all = rest;
            return found;
        }
    }

    /// <summary>
    /// Returns all addresses, beginning with the next in turn. If a task does not respond, the caller tries the next address.
    /// </summary>
    public IReadOnlyList<IPEndPoint> InTurn()
    {
        IReadOnlyList<(string TaskId, IPEndPoint Address)> all = _all;
        if (all.Count == 0)
        {
            return [];
        }

        int first = (int)((uint)Interlocked.Increment(ref _turn) % (uint)all.Count);
        return [.. Enumerable.Range(0, all.Count).Select(i => all[(first + i) % all.Count].Address)];
    }
}
