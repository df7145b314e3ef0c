namespace Swarmctl.Sketches.Reading;

/// <summary>
/// One column of comma-separated values (RFC 4180). A quoted field may contain the delimiter, newlines and doubled quotes. Spaces around a
/// field without quotes do not belong to it.
/// </summary>
/// <param name="column">The column, counted from 0.</param>
/// <param name="delimiter">The character between fields.</param>
internal readonly struct CsvField(int column, byte delimiter) : IField
{
    private const byte Quote = (byte)'"';
    private const byte Space = (byte)' ';

    public bool TryRead(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> rest = line;
        bool more = true;
        for (int at = 0; at < column && more; at++)
        {
            Take(line, ref rest, out more);
        }
        key = more ? Plain(Take(line, ref rest, out _)) : default;
        return more;
    }

    public string Missing(ReadOnlySpan<byte> line) =>
        $"there is no column {column + 1}: the first record has {Split(line, delimiter).Count}, with {KeyText.Shown([delimiter])} "
        + $"between them: {KeyText.Shown(line)}";

    public static List<string> Split(ReadOnlySpan<byte> record, byte delimiter)
    {
        var fields = new List<string>();
        var any = new CsvField(0, delimiter);
        ReadOnlySpan<byte> rest = record;
        for (bool more = true; more;)
        {
            fields.Add(System.Text.Encoding.UTF8.GetString(Plain(any.Take(record, ref rest, out more))));
        }
        return fields;
    }

    // Takes the first field of the rest, with its quotes; the rest then begins after the delimiter.
    private ReadOnlySpan<byte> Take(ReadOnlySpan<byte> line, scoped ref ReadOnlySpan<byte> rest, out bool more)
    {
        if (rest is [Quote or Space, ..] && rest.TrimStart(Space) is [Quote, ..] quoted)
        {
            int close = Close(line, quoted);
            ReadOnlySpan<byte> behind = quoted[close..].TrimStart(Space);
            more = !behind.IsEmpty;
            if (more && behind[0] != delimiter)
            {
                throw new UserException(
                    $"a CSV field continues after its closing quote (expected {KeyText.Shown([delimiter])} or the end of the line) in "
                    + $"the record that starts with {KeyText.Shown(line)}");
            }
            rest = more ? behind[1..] : default;
            return quoted[..close];
        }
        int end = rest.IndexOf(delimiter);
        more = end >= 0;
        ReadOnlySpan<byte> field = more ? rest[..end] : rest;
        rest = more ? rest[(end + 1)..] : default;
        return field;
    }

    // The length of a quoted field, including both quotes.
    private static int Close(ReadOnlySpan<byte> line, ReadOnlySpan<byte> quoted)
    {
        for (int at = 1; ; at += 2)
        {
            int found = quoted[at..].IndexOf(Quote);
            if (found < 0)
            {
                throw new UserException(
                    $"a quoted CSV field has no closing quote in the record that starts with {KeyText.Shown(line)}");
            }
            at += found;
            if (at + 1 == quoted.Length || quoted[at + 1] != Quote)
            {
                return at + 1;
            }
        }
    }

    private static ReadOnlySpan<byte> Plain(ReadOnlySpan<byte> field)
    {
        if (field is not [Quote, ..])
        {
            return field.Trim(Space);
        }
        ReadOnlySpan<byte> inner = field[1..^1];
        if (!inner.Contains(Quote))
        {
            return inner;
        }
        var plain = new List<byte>(inner.Length);
        for (int i = 0; i < inner.Length; i++)
        {
            plain.Add(inner[i]);

            // A doubled quote stands for one quote.
            i += inner[i] == Quote ? 1 : 0;
        }
        return plain.ToArray();
    }
}
