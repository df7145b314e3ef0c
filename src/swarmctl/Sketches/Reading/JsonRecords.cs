using System.Text.Json;

namespace Swarmctl.Sketches.Reading;

/// <summary>
/// The objects of a JSON text, independent of line breaks: elements of an array, indented objects, or several on one line.
/// </summary>
internal readonly struct JsonRecords : IRecords
{
    private const byte Quote = (byte)'"';

    private static ReadOnlySpan<byte> Blank => " \t\r\n"u8;

    /// <summary>Whether the file needs this. Otherwise each line is one object, or none.</summary>
    public static bool Suits(InputFile file)
    {
        while (true)
        {
            ReadOnlySpan<byte> text = file.Begin.Content;
            text = (text.StartsWith("\ufeff"u8) ? text[3..] : text).TrimStart(Blank);
            ReadOnlySpan<byte> behind = text is [(byte)'[', ..] ? text[1..].TrimStart(Blank) : default;
            int newline = text.IndexOf((byte)'\n');
            bool enough = text is [(byte)'[', ..] ? !behind.IsEmpty : newline >= 0 || text is [not (byte)'{', ..];
            if (!enough && file.ReadMore())
            {
                continue;
            }
            return text is [(byte)'[', ..]
                ? behind is [(byte)'{' or (byte)']', ..]
                : text is [(byte)'{', ..] && IsIncompleteLine(newline < 0 ? text : text[..newline]);
        }
    }

    public int Next(ReadOnlySpan<byte> buffer, out ReadOnlySpan<byte> record)
    {
        int depth = 0, begin = 0;
        for (int at = 0; at < buffer.Length; at++)
        {
            int found = buffer[at..].IndexOfAny(Quote, (byte)'{', (byte)'}');
            if (found < 0)
            {
                break;
            }
            at += found;
            switch (buffer[at])
            {
                case Quote:
                    at = EndOfString(buffer, at + 1);
                    break;
                case (byte)'{':
                    begin = depth++ == 0 ? at : begin;
                    break;
                default:
                    if (--depth == 0)
                    {
                        record = buffer[begin..(at + 1)];
                        return at + 1;
                    }
                    depth = Math.Max(0, depth);
                    break;
            }
        }
        record = default;
        return 0;
    }

    public int CompleteLength(ReadOnlySpan<byte> buffer)
    {
        int whole = 0;
        for (int bytes = Next(buffer, out _); bytes > 0; bytes = Next(buffer[whole..], out _))
        {
            whole += bytes;
        }
        return whole;
    }

    public ReadOnlySpan<byte> Last(ReadOnlySpan<byte> rest) => rest.Contains((byte)'{')
        ? throw new UserException($"the JSON is truncated: its last object is not closed, {KeyText.Shown(rest[rest.IndexOf((byte)'{')..])}")
        : default;

    // The position of the quote that closes a string, or the end of the buffer.
    private static int EndOfString(ReadOnlySpan<byte> buffer, int at)
    {
        while (at < buffer.Length)
        {
            int found = buffer[at..].IndexOfAny(Quote, (byte)'\\');
            if (found < 0)
            {
                break;
            }
            at += found;
            if (buffer[at] == Quote)
            {
                return at;
            }
            at += 2;
        }
        return buffer.Length;
    }

    // Whether an object continues on the next line, as in indented JSON, or another object follows on the same line.
    private static bool IsIncompleteLine(ReadOnlySpan<byte> line)
    {
        line = line.TrimEnd(Blank);
        int end = default(JsonRecords).Next(line, out _);
        if (end > 0)
        {
            return line[end..].TrimStart(" \t,"u8) is [(byte)'{', ..];
        }
        if (line is not [.., (byte)'{' or (byte)'[' or (byte)','])
        {
            return false;
        }
        try
        {
            var reader = new Utf8JsonReader(line, isFinalBlock: false, default);
            while (reader.Read())
            {
            }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
