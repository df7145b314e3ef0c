namespace Skep.Coordination.Serving;

/// <summary>Request latencies, in ms.</summary>
internal sealed class Latencies
{
    private long _responses, _sumMs;

    public long MinMs { get; private set; }

    public long MaxMs { get; private set; }

    public double AverageMs => _responses == 0 ? 0 : (double)_sumMs / _responses;

    public void Add(long latencyMs)
    {
        MinMs = _responses == 0 ? latencyMs : Math.Min(MinMs, latencyMs);
        MaxMs = Math.Max(MaxMs, latencyMs);
        _sumMs += latencyMs;
        _responses++;
    }

    public void Reset() => (_responses, _sumMs, MinMs, MaxMs) = (0, 0, 0, 0);
}
