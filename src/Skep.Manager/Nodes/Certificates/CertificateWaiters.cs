namespace Skep.Manager.Certificates;

/// <summary>
/// Callers that wait for a certificate, by node. Register first, then read the store, so that a signature in between is not missed.
/// </summary>
/// <param name="capacity">The maximum number of concurrent waiters.</param>
internal sealed class CertificateWaiters(int capacity)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (TaskCompletionSource Signal, int Waiting)> _byNode = new(StringComparer.Ordinal);
    private int _waiting;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _waiting;
            }
        }
    }

    /// <summary>Null if there are too many waiters.</summary>
    public Waiter? Enter(string nodeId)
    {
        lock (_gate)
        {
            if (_waiting >= capacity)
            {
                return null;
            }

            _waiting++;
            return new Waiter(this, nodeId, Join(nodeId));
        }
    }

    /// <summary>Wakes the waiters for this node.</summary>
    public void Signal(string nodeId)
    {
        lock (_gate)
        {
            if (_byNode.TryGetValue(nodeId, out (TaskCompletionSource Signal, int Waiting) entry))
            {
                entry.Signal.TrySetResult();
                _byNode[nodeId] = (NewSignal(), entry.Waiting);
            }
        }
    }

    /// <summary>Wakes all waiters.</summary>
    public void SignalAll()
    {
        lock (_gate)
        {
            foreach (string nodeId in _byNode.Keys.ToList())
            {
                Signal(nodeId);
            }
        }
    }

    private Task Join(string nodeId)
    {
        (TaskCompletionSource? signal, int waiting) = _byNode.TryGetValue(nodeId, out (TaskCompletionSource Signal, int Waiting) known)
            ? known
            : (NewSignal(), 0);
        _byNode[nodeId] = (signal, waiting + 1);
        return signal.Task;
    }

    private void Leave(string nodeId)
    {
        lock (_gate)
        {
            _waiting--;
            (TaskCompletionSource Signal, int Waiting) entry = _byNode[nodeId];
            if (entry.Waiting == 1)
            {
                _byNode.Remove(nodeId);
            }
            else
            {
                _byNode[nodeId] = (entry.Signal, entry.Waiting - 1);
            }
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    public sealed class Waiter(CertificateWaiters owner, string nodeId, Task changed) : IDisposable
    {
        private Task _changed = changed;

        /// <summary>Completes at the next change.</summary>
        public async Task ChangedAsync(TimeProvider time, TimeSpan timeout, CancellationToken ct)
        {
            await _changed.WaitAsync(timeout, time, ct);
            lock (owner._gate)
            {
                _changed = owner._byNode[nodeId].Signal.Task;
            }
        }

        public void Dispose() => owner.Leave(nodeId);
    }
}
