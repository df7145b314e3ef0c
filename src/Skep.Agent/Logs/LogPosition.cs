namespace Skep.Agent.Logs;

/// <summary>How far a task's log has been kept. Runtimes resume only at a time, and several lines can have the same. Pure.</summary>
/// <param name="Time">Of the newest line; 0 before the first.</param>
/// <param name="Count">How many lines have that time.</param>
internal readonly record struct LogPosition(long Time, int Count)
{
    public bool IsStart => Count == 0;

    public LogPosition After(in LogLine line)
    {
        if (!line.IsOutput || line.Time < Time)
        {
            return this;
        }
        return line.Time == Time ? this with { Count = Count + 1 } : new(line.Time, 1);
    }
}

/// <summary>Finds where a read that resumes at a position has its first new line. Pure.</summary>
internal sealed class LogOverlap(LogPosition position)
{
    private int _repeated;
    private bool _isFirst = true;
    private bool _hasEnded = position.IsStart;

    /// <summary>Whether the runtime lacks the line at the position, so that others may be missing too.</summary>
    public bool HasGap { get; private set; }

    /// <summary>Takes the next line, and returns whether it is new.</summary>
    public bool IsNew(in LogLine line)
    {
        if (_hasEnded)
        {
            HasGap = false;
            return true;
        }
        HasGap = _isFirst && line.Time > position.Time;
        _isFirst = false;
        _repeated += line.Time == position.Time ? 1 : 0;
        _hasEnded = line.Time > position.Time || _repeated > position.Count;
        return _hasEnded;
    }
}
