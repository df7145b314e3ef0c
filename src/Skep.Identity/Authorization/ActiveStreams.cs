namespace Skep.Identity.Authorization;

/// <summary>
/// The open streams of each node. When a node is removed, its streams must be closed, because its certificate was checked only when they
/// were opened. Register a stream before you authorize it: then either the authorization or this class notices a removal at the same
/// moment.
/// </summary>
public sealed class ActiveStreams
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<Entry>> _byNode = new(StringComparer.Ordinal);

    /// <summary>An open stream.</summary>
    public interface IStream : IDisposable
    {
        /// <summary>Cancelled when the stream must be closed because its node was removed.</summary>
        CancellationToken Removed { get; }
    }

    /// <summary>The number of open streams.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _byNode.Values.Sum(s => s.Count);
            }
        }
    }

    /// <summary>
    /// Registers a stream of a node, and of the manager that forwards it, if any. Dispose the result when the stream ends.
    /// </summary>
    public IStream Enter(string nodeId, string? forwardedBy = null)
    {
        var entry = new Entry(this, forwardedBy is null || forwardedBy == nodeId ? [nodeId] : [nodeId, forwardedBy]);
        lock (_gate)
        {
            foreach (string id in entry.NodeIds)
            {
                if (!_byNode.TryGetValue(id, out HashSet<Entry>? streams))
                {
                    _byNode[id] = streams = [];
                }

                streams.Add(entry);
            }
        }

        return entry;
    }

    /// <summary>Closes the open streams of removed nodes.</summary>
    /// <returns>The number of closed streams.</returns>
    public int CloseRemoved(Func<string, bool> isRemoved)
    {
        List<Entry> closing;
        lock (_gate)
        {
            closing = [.. _byNode.Where(s => isRemoved(s.Key)).SelectMany(s => s.Value).Distinct()];
        }

        // Outside the lock, because cancelling may run code that removes the stream.
        foreach (Entry entry in closing)
        {
            entry.Close();
        }

        return closing.Count;
    }

    private void Leave(Entry entry)
    {
        lock (_gate)
        {
            foreach (string id in entry.NodeIds)
            {
                if (_byNode.TryGetValue(id, out HashSet<Entry>? streams) && streams.Remove(entry) && streams.Count == 0)
                {
                    _byNode.Remove(id);
                }
            }
        }
    }

    private sealed class Entry(ActiveStreams owner, string[] nodeIds) : IStream
    {
        private readonly CancellationTokenSource _removed = new();

        public string[] NodeIds => nodeIds;

        public CancellationToken Removed => _removed.Token;

        public void Close()
        {
            try
            {
                _removed.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The stream has ended by itself at the same moment.
            }
        }

        public void Dispose()
        {
            owner.Leave(this);
            _removed.Dispose();
        }
    }
}
