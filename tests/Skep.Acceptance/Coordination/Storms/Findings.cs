using System.Collections.Concurrent;
using System.Diagnostics;

namespace Skep.Acceptance.Coordination.Storms;

/// <summary>What must not be and was, and what befell the servers, in their order.</summary>
internal sealed class Findings
{
    private const int MaxReported = 40;

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly ConcurrentQueue<string> _trace = new();

    /// <summary>What befell the servers, and when.</summary>
    public string Trace => string.Join('\n', _trace);

    public void Note(string what) => _trace.Enqueue(Line(what));

    /// <summary>Records a violation; the storm continues, so that it reports all of them.</summary>
    public void Fault(string what) => _faults.Enqueue(Line(what));

    public void MustBeNone() => Assert.True(_faults.IsEmpty, $"{_faults.Count} findings:\n{string.Join('\n', _faults.Take(MaxReported))}");

    private string Line(string what) => $"{Stopwatch.GetElapsedTime(_began).TotalSeconds,7:0.00} s {what}";
}
