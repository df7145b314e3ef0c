using System.Buffers;
using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Agent.Logs;

/// <summary>Joins the pieces in which a runtime returns a task's long lines. A line has the time of its first piece. Pure.</summary>
internal sealed class LineJoiner
{
    /// <summary>A line is split once it has this size.</summary>
    public const int MaxLineBytes = 256 * 1024;

    private readonly Dictionary<LineKind, (long Time, ArrayBufferWriter<byte> Text)> _open = [];
    private long _lastTime;

    /// <summary>Returns the line that the message completes, or null.</summary>
    public LogLine? Add(LogMessage message)
    {
        LineKind kind = message.Stream == LogStream.Stderr ? LineKind.Stderr : LineKind.Stdout;
        _lastTime = message.Timestamp is { } time ? Math.Max(0, LogFilter.NanosOf(time)) : _lastTime;
        bool endsLine = message.Data.Span.EndsWith((byte)'\n');
        if (!_open.Remove(kind, out (long Time, ArrayBufferWriter<byte> Text) line))
        {
            if (endsLine)
            {
                return new(_lastTime, kind, message.Data.Memory);
            }
            line = (_lastTime, new());
        }
        line.Text.Write(message.Data.Span);
        if (endsLine || line.Text.WrittenCount >= MaxLineBytes)
        {
            return new(line.Time, kind, line.Text.WrittenMemory);
        }
        _open[kind] = line;
        return null;
    }

    /// <summary>The lines that have no end.</summary>
    public IEnumerable<LogLine> Rest() =>
        _open.Select(static open => new LogLine(open.Value.Time, open.Key, open.Value.Text.WrittenMemory)).OrderBy(
            static line => line.Time);
}
