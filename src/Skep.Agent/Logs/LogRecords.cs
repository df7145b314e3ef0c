using System.Buffers.Binary;

namespace Skep.Agent.Logs;

internal enum LineKind : byte
{
    Stdout = 1,
    Stderr = 2,

    /// <summary>Skep's own line, which says that others are missing before it.</summary>
    Gap = 3,

    /// <summary>The task has ended, and its log is complete. It has no text.</summary>
    End = 4,
}

/// <param name="Time">Nanoseconds since 1970.</param>
internal readonly record struct LogLine(long Time, LineKind Kind, ReadOnlyMemory<byte> Text)
{
    public bool IsOutput => Kind is LineKind.Stdout or LineKind.Stderr;
}

/// <summary>
/// Reads the format of a segment: <see cref="Magic"/>, and for each line its kind, time, length and text. Segments are not synced, so a
/// power failure may leave any bytes at the end. Reading stops there. Pure.
/// </summary>
internal struct LogRecords(ReadOnlyMemory<byte> segment)
{
    public const int HeaderBytes = 1 + sizeof(long) + sizeof(int);

    private ReadOnlyMemory<byte> _rest = segment.Span.StartsWith(Magic) ? segment[Magic.Length..] : default;

    /// <summary>It has the format's version.</summary>
    public static ReadOnlySpan<byte> Magic => "skeplog1"u8;

    public LogLine Current { get; private set; }

    /// <returns>The size of the record.</returns>
    public static int Write(Span<byte> record, in LogLine line)
    {
        record[0] = (byte)line.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(record[1..], line.Time);
        BinaryPrimitives.WriteInt32LittleEndian(record[(1 + sizeof(long))..], line.Text.Length);
        line.Text.Span.CopyTo(record[HeaderBytes..]);
        return HeaderBytes + line.Text.Length;
    }

    public readonly LogRecords GetEnumerator() => this;

    public bool MoveNext()
    {
        ReadOnlySpan<byte> record = _rest.Span;
        if (record.Length < HeaderBytes || (LineKind)record[0] is < LineKind.Stdout or > LineKind.End)
        {
            return false;
        }
        long time = BinaryPrimitives.ReadInt64LittleEndian(record[1..]);
        int length = BinaryPrimitives.ReadInt32LittleEndian(record[(1 + sizeof(long))..]);
        if (time < 0 || length < 0 || length > record.Length - HeaderBytes)
        {
            return false;
        }
        Current = new(time, (LineKind)record[0], _rest.Slice(HeaderBytes, length));
        _rest = _rest[(HeaderBytes + length)..];
        return true;
    }
}
