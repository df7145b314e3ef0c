namespace Skep.DataPlane.Capture;

/// <summary>One tap for each worker, read as a single sequence. The workers do not wait for each other.</summary>
internal sealed class CaptureTaps : IDisposable
{
    private readonly CaptureTap[] _taps;
    private readonly long[] _lost;

    /// <param name="workers">The number of workers; the limit for waiting frames applies to all of them together.</param>
    /// <param name="filter">Selects the frames.</param>
    /// <param name="maxFrameBytes">Longer frames are truncated to this length.</param>
    /// <param name="time">Provides the time for each frame.</param>
    public CaptureTaps(int workers, CaptureFilter filter, int maxFrameBytes, TimeProvider time)
    {
        _taps = [.. Enumerable.Range(0, workers).Select(_ => new CaptureTap(filter, maxFrameBytes, time, CaptureTap.RingFrames / workers))];
        _lost = new long[workers];
    }

    public CaptureTap this[int worker] => _taps[worker];

    /// <summary>Reads the oldest of all waiting frames.</summary>
    public bool TryRead(out Captured captured)
    {
        int oldest = -1;
        long oldestNs = long.MaxValue;
        for (int i = 0; i < _taps.Length; i++)
        {
            if (_taps[i].OldestUnixNs is { } ns && ns < oldestNs)
            {
                (oldest, oldestNs) = (i, ns);
            }
        }
        captured = default;
        if (oldest < 0 || !_taps[oldest].TryRead(out captured))
        {
            return false;
        }
        _lost[oldest] = captured.LostBefore;
        captured = captured with { LostBefore = _lost.Sum() };
        return true;
    }

    /// <summary>Frees the rings. No worker may use a tap any more.</summary>
    public void Dispose() => Array.ForEach(_taps, static t => t.Dispose());
}
