using Swarmctl.Output;

namespace Swarmctl.Sketches.Reading;

/// <summary>A stream that can show its first bytes before they are read.</summary>
internal sealed class PeekedStream(Stream inner) : ReadOnlyStream
{
    /// <summary>The number of bytes that is enough to recognize every kind of data.</summary>
    public const int MaxBytes = 16;

    private readonly byte[] _begin = new byte[MaxBytes];
    private int _held;
    private int _at;

    /// <summary>
    /// The first bytes, as many as there are. From a pipe, no more than one line is read, because the next may come much later.
    /// </summary>
    public ReadOnlySpan<byte> Peek()
    {
        while (_held < MaxBytes && !_begin.AsSpan(0, _held).Contains((byte)'\n'))
        {
            int read = inner.Read(_begin.AsSpan(_held));
            if (read == 0)
            {
                break;
            }
            _held += read;
        }
        return _begin.AsSpan(0, _held);
    }

    public override int Read(Span<byte> buffer)
    {
        if (_at == _held)
        {
            return inner.Read(buffer);
        }
        int part = Math.Min(buffer.Length, _held - _at);
        _begin.AsSpan(_at, part).CopyTo(buffer);
        _at += part;
        return part;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }
        base.Dispose(disposing);
    }
}
