namespace Skep.Raft.Log;

/// <summary>The place of an entry: a frame, which may hold several.</summary>
internal readonly record struct Place(ulong Term, Segment Segment, long OffsetBytes, int LengthBytes);

/// <summary>The places of consecutive entries, removed at both ends. Entries in the same frame are stored as one item.</summary>
internal sealed class PlaceQueue
{
    private readonly BlockQueue<Run> _runs = new();
    private long _begin;
    private long _end;
    private int _lastFound;

    public int Count => (int)(_end - _begin);

    public Place this[int i] => _runs[Find(_begin + i)].Place;

    public void Add(in Place place)
    {
        _end++;
        if (_runs.Count > 0 && _runs[_runs.Count - 1] is var last && last.Place == place)
        {
            _runs[_runs.Count - 1] = last with { End = _end };
        }
        else
        {
            _runs.Add(new Run(place, _end));
        }
    }

    /// <summary>Removes the first entries in segments up to this one.</summary>
    /// <returns>The number of entries removed.</returns>
    public int RemoveSegments(ulong upToSequence)
    {
        int runs = 0;
        long begin = _begin;
        for (; runs < _runs.Count && _runs[runs].Place.Segment.Sequence <= upToSequence; runs++)
        {
            _begin = _runs[runs].End;
        }

        _runs.RemoveFirst(runs);
        return (int)(_begin - begin);
    }

    /// <summary>Keeps only the first entries, as many as given.</summary>
    public void Keep(int count)
    {
        _end = _begin + count;
        int runs = count == 0 ? 0 : Find(_end - 1) + 1;
        _runs.Keep(runs);
        if (runs > 0)
        {
            _runs[runs - 1] = _runs[runs - 1] with { End = _end };
        }
    }

    // Callers usually read entries sequentially.
    private int Find(long position)
    {
        for (int i = _lastFound; i < Math.Min(_lastFound + 2, _runs.Count); i++)
        {
            if (position < _runs[i].End && (i == 0 || position >= _runs[i - 1].End))
            {
                return _lastFound = i;
            }
        }

        int low = 0, high = _runs.Count - 1;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = position < _runs[middle].End ? (low, middle) : (middle + 1, high);
        }

        return _lastFound = low;
    }

    /// <summary>The entries in one frame.</summary>
    /// <param name="End">The number of entries up to the last one in the frame, counted from the first one ever queued.</param>
    private readonly record struct Run(Place Place, long End);
}
