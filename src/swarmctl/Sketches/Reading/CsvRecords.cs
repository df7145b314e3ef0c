namespace Swarmctl.Sketches.Reading;

/// <summary>
/// Records of comma-separated values (RFC 4180): a newline ends a record except inside a quoted field. A quote opens a field only at its
/// beginning, not in <c>5" pipe</c>.
/// </summary>
internal readonly struct CsvRecords(byte delimiter) : IRecords
{
    private const byte Quote = (byte)'"';
    private const byte Newline = (byte)'\n';

    public int Next(ReadOnlySpan<byte> buffer, out ReadOnlySpan<byte> record)
    {
        record = default;
        int start = buffer.StartsWith("\ufeff"u8) ? 3 : 0;
        for (int at = start; ; at++)
        {
            int found = buffer[at..].IndexOfAny(Quote, Newline);
            if (found < 0)
            {
                return 0;
            }
            at += found;
            if (buffer[at] == Newline)
            {
                record = Last(buffer[..at]);
                return at + 1;
            }
            ReadOnlySpan<byte> before = buffer[start..at].TrimEnd((byte)' ');
            if (before.IsEmpty || before[^1] == delimiter)
            {
                at = Close(buffer, at + 1);
                if (at < 0)
                {
                    return 0;
                }
            }
        }
    }

    public int CompleteLength(ReadOnlySpan<byte> buffer)
    {
        if (!buffer.Contains(Quote))
        {
            return buffer.LastIndexOf(Newline) + 1;
        }
        int whole = 0;
        for (int bytes = Next(buffer, out _); bytes > 0; bytes = Next(buffer[whole..], out _))
        {
            whole += bytes;
        }
        return whole;
    }

    // Spreadsheets save empty rows as delimiters only; they count as blank.
    public ReadOnlySpan<byte> Last(ReadOnlySpan<byte> rest) =>
        rest is [] || ((rest[0] == delimiter || rest[0] is (byte)' ' or (byte)'\r')
            && rest.Trim([delimiter, (byte)' ', (byte)'\r']).IsEmpty) ? default : rest;

    // The position of the quote that closes a field; −1 if the buffer ends there, because the next byte may be another quote.
    private static int Close(ReadOnlySpan<byte> buffer, int at)
    {
        while (true)
        {
            int found = buffer[at..].IndexOf(Quote);
            at += found;
            if (found < 0 || at + 1 == buffer.Length)
            {
                return -1;
            }
            if (buffer[at + 1] != Quote)
            {
                return at;
            }
            at += 2;
        }
    }
}
