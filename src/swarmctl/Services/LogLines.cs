using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;

namespace Swarmctl.Services;

/// <summary>A line of a task's log.</summary>
internal sealed record LogLine(LogContext Context, LogStream Stream, Timestamp? Time, ReadOnlyMemory<byte> Bytes);

/// <summary>
/// Assembles the messages of a service's tasks into lines, and sorts the lines by time. A long line arrives in pieces, and each node sends
/// its log at its own speed. Pure.
/// </summary>
internal sealed class LogLines
{
    /// <summary>The maximum length of a line; a longer one is split.</summary>
    public const int MaxLineBytes = 16 * 1024 * 1024;

    /// <summary>How many bytes are held back to be sorted with older lines that may still arrive.</summary>
    public const int MaxHeldBytes = 64 * 1024 * 1024;

    // The memory for a line besides its bytes.
    private const int LineCostBytes = 100;

    private readonly Dictionary<(string Task, LogStream Stream), (LogMessage First, MemoryStream Bytes)> _open = [];
    private readonly List<LogLine> _complete = [];
    private long _heldBytes;

    /// <summary>Selects among the lines, if their sender has not.</summary>
    public LogFilter? Filter { get; set; }

    /// <summary>Adds a message, which holds a line or a piece of one.</summary>
    public void Add(LogMessage message)
    {
        (string, LogStream) source = (message.Context?.TaskId ?? "", message.Stream);
        _heldBytes += message.Data.Length + LineCostBytes;
        if (!_open.TryGetValue(source, out (LogMessage First, MemoryStream Bytes) line))
        {
            if (EndsLine(message))
            {
                Complete(message, message.Data.Memory);
                return;
            }
            _open[source] = line = (message, new MemoryStream());
        }
        line.Bytes.Write(message.Data.Span);
        if (EndsLine(message) || line.Bytes.Length >= MaxLineBytes)
        {
            _open.Remove(source);
            Complete(line.First, line.Bytes.ToArray());
        }
    }

    /// <summary>Takes the oldest lines if more are held than allowed.</summary>
    public IReadOnlyList<LogLine> TakeExcess() => _heldBytes <= MaxHeldBytes ? [] : Take(_complete.Count / 2);

    /// <summary>Takes all complete lines, oldest first.</summary>
    public IReadOnlyList<LogLine> TakeComplete() => Take(_complete.Count);

    /// <summary>Takes all lines, including incomplete ones.</summary>
    public IReadOnlyList<LogLine> TakeAll()
    {
        foreach ((LogMessage first, MemoryStream bytes) in _open.Values)
        {
            Complete(first, bytes.ToArray());
        }
        _open.Clear();
        return TakeComplete();
    }

    private static bool EndsLine(LogMessage message) => message.Data.Length > 0 && message.Data[^1] == (byte)'\n';

    private void Complete(LogMessage first, ReadOnlyMemory<byte> bytes)
    {
        if (Filter?.Selects(first.Timestamp, bytes.Span) != false)
        {
            _complete.Add(new(first.Context ?? new(), first.Stream, first.Timestamp, bytes));
        }
    }

    private List<LogLine> Take(int count)
    {
        // The sort is stable: lines with the same time, and so the lines of each task, keep their order.
        List<LogLine> sorted = [.. _complete.OrderBy(static l => l.Time?.Seconds ?? 0).ThenBy(static l => l.Time?.Nanos ?? 0)];
        _complete.Clear();
        _complete.AddRange(sorted.Skip(count));
        _heldBytes = _complete.Sum(static l => (long)l.Bytes.Length + LineCostBytes)
            + _open.Values.Sum(static o => o.Bytes.Length + LineCostBytes);
        return sorted[..count];
    }
}
