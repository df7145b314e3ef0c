using System.Globalization;
using System.Text;

namespace Skep.Manager.Logs;

/// <summary>The last lines of a log, as bounded text that is safe to print on a terminal. Pure.</summary>
internal sealed class LogTail
{
    /// <summary>How many lines are kept.</summary>
    public const int MaxLines = 10;

    /// <summary>Longer lines are truncated.</summary>
    public const int MaxLineBytes = 400;

    private readonly Queue<string> _lines = new();
    private readonly List<byte> _open = [];
    private bool _isTruncated;

    /// <summary>Adds the next bytes of the log. They need not end at the end of a line.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int end = bytes.IndexOf((byte)'\n');
            ReadOnlySpan<byte> piece = end < 0 ? bytes : bytes[..end];
            int fitting = Math.Min(piece.Length, MaxLineBytes - _open.Count);
            _open.AddRange(piece[..fitting]);
            _isTruncated |= fitting < piece.Length;
            if (end < 0)
            {
                return;
            }
            EndLine();
            bytes = bytes[(end + 1)..];
        }
    }

    /// <summary>Ends the log, and returns its last lines that are not blank, oldest first.</summary>
    public string[] Complete()
    {
        EndLine();
        return [.. _lines];
    }

    // Control characters, and the marks that change the direction of text.
    private static string Escaped(char c) => c switch
    {
        '\t' => " ",
        _ when char.IsControl(c) => string.Create(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}"),
        (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069') => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
        _ => c.ToString(),
    };

    private void EndLine()
    {
        string line = Encoding.UTF8.GetString([.. _open]).TrimEnd();
        if (line.Length > 0)
        {
            _lines.Enqueue(string.Concat(line.Select(Escaped)) + (_isTruncated ? "…" : ""));
        }
        if (_lines.Count > MaxLines)
        {
            _lines.Dequeue();
        }
        _open.Clear();
        _isTruncated = false;
    }
}
