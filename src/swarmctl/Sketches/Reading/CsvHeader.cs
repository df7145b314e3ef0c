using System.Globalization;

namespace Swarmctl.Sketches.Reading;

/// <summary>Finds out from the first lines of a CSV file which delimiter it uses and where the wanted column is.</summary>
internal static class CsvHeader
{
    private const byte Quote = (byte)'"';
    private const int LinesLookedAt = 20;
    private const int MaxNamed = 30;

    // The comma comes first; another delimiter is chosen only if the lines show it.
    private static ReadOnlySpan<byte> Delimiters => ",;\t"u8;

    /// <summary>Finds a column, and removes the lines before the first record from the file.</summary>
    /// <param name="file">The file, at its beginning.</param>
    /// <param name="column">The number of the column, counted from 1, or its name.</param>
    /// <param name="given">The delimiter, if the user gave one.</param>
    /// <param name="delimiter">The delimiter that the file uses.</param>
    public static CsvField Find(InputFile file, string column, byte? given, out byte delimiter)
    {
        byte? declared = SkipToFirst(file);
        delimiter = given ?? declared ?? Detect(file.Begin.Content);
        if (int.TryParse(column, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            return number > 0 ? new CsvField(number - 1, delimiter) : throw new UserException("columns are counted from 1");
        }
        var records = new CsvRecords(delimiter);
        int bytes;
        ReadOnlySpan<byte> header;
        while ((bytes = records.Next(file.Begin.Content, out header)) == 0)
        {
            if (!file.ReadMore())
            {
                header = file.Begin.Content;
                bytes = header.Length;
                break;
            }
        }
        int at = bytes == 0 ? 0 : Find(WithoutMark(header).TrimEnd((byte)'\r'), column, delimiter);
        file.Begin.Drop(bytes);
        return new CsvField(at, delimiter);
    }

    /// <summary>
    /// Detects the delimiter: the one of comma, semicolon and tab that occurs equally often in each of the first records. Commas within
    /// numbers (1,5) do not count if there is another delimiter.
    /// </summary>
    public static byte Detect(ReadOnlySpan<byte> begin)
    {
        Span<int> first = stackalloc int[3], here = stackalloc int[3];
        Span<bool> uneven = stackalloc bool[3];
        bool quoted = false, onlyDecimals = true;
        int records = 0;
        for (int i = 0; i < begin.Length && records < LinesLookedAt; i++)
        {
            byte c = begin[i];
            if (c == Quote)
            {
                quoted = !quoted;
            }
            else if (!quoted && Delimiters.IndexOf(c) is >= 0 and int kind)
            {
                here[kind]++;
                onlyDecimals &= kind != 0
                    || (i > 0 && char.IsAsciiDigit((char)begin[i - 1]) && i + 1 < begin.Length && char.IsAsciiDigit((char)begin[i + 1]));
            }
            bool last = i + 1 == begin.Length && records == 0;
            if ((c == '\n' && !quoted) || last)
            {
                for (int k = 0; k < here.Length; k++)
                {
                    uneven[k] |= records > 0 && here[k] != first[k] && here.IndexOfAnyExcept(0) >= 0;
                    first[k] = records == 0 ? here[k] : first[k];
                }
                here.Clear();
                records++;
            }
        }
        int best = 0;
        for (int k = 1; k < first.Length; k++)
        {
            bool better = best == 0 ? onlyDecimals : first[k] > first[best];
            if (first[k] > 0 && (first[best] == 0 || (uneven[best] && !uneven[k]) || (uneven[best] == uneven[k] && better)))
            {
                best = k;
            }
        }
        return Delimiters[best];
    }

    /// <summary>Finds a column by its exact name, or otherwise without regard to case and surrounding spaces.</summary>
    public static int Find(ReadOnlySpan<byte> header, string name, byte delimiter)
    {
        List<string> titles = CsvField.Split(header, delimiter);
        int[] found = [.. Enumerable.Range(0, titles.Count).Where(i => titles[i] == name)];
        if (found.Length == 0)
        {
            found = [.. Enumerable.Range(0, titles.Count).Where(
                i => titles[i].Trim().Equals(name.Trim(), StringComparison.OrdinalIgnoreCase))];
        }
        return found.Length switch
        {
            1 => found[0],
            0 => throw new UserException(NotFound(header, name, titles, delimiter)),
            _ => throw new UserException(
                $"the columns {string.Join(" and ", found.Select(static i => i + 1))} are all named \"{name}\": specify the number of the "
                + $"one you mean, such as --csv {found[0] + 1}"),
        };
    }

    private static string NotFound(ReadOnlySpan<byte> header, string name, List<string> titles, byte delimiter)
    {
        string columns = string.Join(", ", titles.Take(MaxNamed).Select(KeyText.Shown));
        string taken = $"no column \"{name}\" in the header line {KeyText.Shown(header)}";
        return titles.Count(static t => !string.IsNullOrWhiteSpace(t)) <= 1
            ? $"{taken}: it has only one column. Remove the lines above the header (`tail -n +2 FILE`), or specify the "
            + "delimiter with --delimiter"
            : $"{taken}: it has {titles.Count} columns, with {KeyText.Shown([delimiter])} between them: "
            + $"{columns}{(titles.Count > MaxNamed ? ", …" : "")}";
    }

    // Skips blank lines and Excel's own first line (sep=;), which names the delimiter.
    private static byte? SkipToFirst(InputFile file)
    {
        byte? declared = null;
        while (true)
        {
            int newline = file.Begin.Content.IndexOf((byte)'\n');
            if (newline < 0 && file.ReadMore())
            {
                continue;
            }
            ReadOnlySpan<byte> line = WithoutMark(newline < 0 ? file.Begin.Content : file.Begin.Content[..newline]).TrimEnd((byte)'\r');
            if (line.Length == 5 && line.StartsWith("sep="u8) && declared is null)
            {
                declared = line[4];
            }
            else if (newline < 0 || !line.IsEmpty)
            {
                return declared;
            }
            file.Begin.Drop(newline < 0 ? file.Begin.Held : newline + 1);
        }
    }

    private static ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> text) => text.StartsWith("\ufeff"u8) ? text[3..] : text;
}
