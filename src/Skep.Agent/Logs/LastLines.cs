namespace Skep.Agent.Logs;

/// <summary>The last lines of a log that can only be read from its start. Pure.</summary>
internal sealed class LastLines(uint count)
{
    private const int MaxBytes = 16 << 20;
    private const int LineCostBytes = 64;

    private readonly Queue<LogLine> _lines = new();
    private int _bytes;

    public IEnumerable<LogLine> Lines => _lines;

    /// <summary>Whether it has dropped lines because of their size.</summary>
    public bool IsCut { get; private set; }

    public void Add(LogLine line)
    {
        _lines.Enqueue(line);
        _bytes += line.Text.Length + LineCostBytes;
        while (_lines.Count > count || _bytes > MaxBytes)
        {
            IsCut = _lines.Count <= count;
            _bytes -= _lines.Dequeue().Text.Length + LineCostBytes;
        }
    }
}
