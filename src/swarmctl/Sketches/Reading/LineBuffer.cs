namespace Swarmctl.Sketches.Reading;

/// <summary>
/// Holds bytes that were read but not processed yet. It is small, to stay in the processor's cache, and grows only for a long line.
/// </summary>
internal sealed class LineBuffer
{
    public const int FirstBytes = 128 * 1024;

    /// <summary>The maximum length of a line.</summary>
    public const int MaxBytes = 1024 * 1024;

    private byte[] _bytes = new byte[FirstBytes];

    /// <summary>How many bytes are held.</summary>
    public int Held { get; private set; }

    public ReadOnlySpan<byte> Content => _bytes.AsSpan(0, Held);

    /// <summary>The free space for the next bytes; never empty.</summary>
    public Span<byte> Free
    {
        get
        {
            if (Held == _bytes.Length)
            {
                if (Held == MaxBytes)
                {
                    throw new UserException(
                        $"a line or record is longer than {MaxBytes} bytes: does it lack a closing quote or brace, or is "
                        + "this not a text file?");
                }
                Array.Resize(ref _bytes, _bytes.Length * 2);
            }
            return _bytes.AsSpan(Held);
        }
    }

    public void Filled(int count) => Held += count;

    /// <summary>Adds bytes at the end.</summary>
    public void Append(ReadOnlySpan<byte> more)
    {
        while (more.Length > 0)
        {
            Span<byte> free = Free;
            int part = Math.Min(free.Length, more.Length);
            more[..part].CopyTo(free);
            Held += part;
            more = more[part..];
        }
    }

    /// <summary>Keeps only the first <paramref name="count"/> bytes.</summary>
    public void Truncate(int count) => Held = count;

    /// <summary>Removes the first <paramref name="count"/> bytes.</summary>
    public void Drop(int count)
    {
        _bytes.AsSpan(count, Held - count).CopyTo(_bytes);
        Held -= count;
    }
}
