namespace Skep.Manager.Metering;

/// <summary>Values by id that expire. Replacing one allocates nothing.</summary>
internal sealed class Expiring<T>(TimeSpan lifetime, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (T Value, long SetAt)> _entries = new(StringComparer.Ordinal);

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _entries.Count;
            }
        }
    }

    public void Set(string id, T value)
    {
        lock (_gate)
        {
            _entries[id] = (value, time.GetTimestamp());
        }
    }

    public bool TryGet(string id, out T value)
    {
        lock (_gate)
        {
            bool isThere = _entries.TryGetValue(id, out (T Value, long SetAt) entry);
            value = entry.Value;
            return isThere && time.GetElapsedTime(entry.SetAt) <= lifetime;
        }
    }

    public void Remove(string id)
    {
        lock (_gate)
        {
            _entries.Remove(id);
        }
    }

    /// <summary>Frees the values that have expired.</summary>
    public void Sweep()
    {
        long now = time.GetTimestamp();
        lock (_gate)
        {
            foreach ((string id, (_, long setAt)) in _entries)
            {
                if (time.GetElapsedTime(setAt, now) > lifetime)
                {
                    _entries.Remove(id);
                }
            }
        }
    }
}
