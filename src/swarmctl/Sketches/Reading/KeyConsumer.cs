using System.Runtime.CompilerServices;

namespace Swarmctl.Sketches.Reading;

/// <summary>
/// Finds the key in each line and passes it to the sink. Both are structs, so that the compiler can inline them into one loop.
/// </summary>
internal abstract class KeyConsumer<TField, TSink>(TField field, TSink sink) : BufferConsumer
    where TField : struct, IField
    where TSink : struct, IKeySink
{
    private TField _field = field;
    private TSink _sink = sink;
    private byte[]? _missed;

    public override string? Cause => _missed is null ? null
        : _field.TryRead(_missed, out ReadOnlySpan<byte> key)
        ? $"a key of {key.Length:N0} bytes is too long"
        : _field.Missing(_missed);

    /// <summary>
    /// Processes one line, without the carriage return at its end and the byte-order mark at its beginning that Windows may add.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    protected void Take(ReadOnlySpan<byte> line)
    {
        Lines++;
        if (line.Length > 0 && (line[^1] == '\r' | line[0] == 0xef))
        {
            line = line[^1] == '\r' ? line[..^1] : line;
            line = line is [0xef, 0xbb, 0xbf, ..] ? line[3..] : line;
        }
        if (!_field.TryRead(line, out ReadOnlySpan<byte> key) || !_sink.TryTake(key))
        {
            Miss(line);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Miss(ReadOnlySpan<byte> line)
    {
        Without++;
        _missed ??= line.Trim(" \t\r"u8).IsEmpty ? null : line.ToArray();
    }
}
