namespace Skep.Coordination.Serving;

/// <summary>Request latencies, in ms.</summary>
internal sealed class Latencies
{
    private long _answers, _sumMs;

    public long MinMs { get; private set; }

    public long MaxMs { get; private set; }

    public double AverageMs => _answers == 0 ? 0 : (double)_sumMs / _answers;

    public void Add(long latencyMs)
    {
        MinMs = _answers == 0 ? latencyMs : Math.Min(MinMs, latencyMs);
        MaxMs = Math.Max(MaxMs, latencyMs);
        _sumMs += latencyMs;
        _answers++;
    }

    public void Reset() => (_answers, _sumMs, MinMs, MaxMs) = (0, 0, 0, 0);
}
