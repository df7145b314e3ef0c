using System.Globalization;
using System.Text;

namespace Skep.Specs.Templates;

/// <summary>
/// Go's <c>printf</c>: flags, width, precision, and its output for arguments of the wrong type. Formats that only Go supports are refused,
/// so that the output never differs from Go's.
/// </summary>
internal static class TemplateFormat
{
    private const int MaxWidth = 10_000;
    private const int MaxLength = 4 * 1024 * 1024;

    /// <summary>Fills in a format.</summary>
    public static string Format(string format, IReadOnlyList<object> arguments)
    {
        var text = new StringBuilder();
        int next = 0;
        for (int at = 0; at < format.Length; at++)
        {
            if (format[at] != '%')
            {
                text.Append(format[at]);
                continue;
            }
            int start = at;
            var directive = new Directive();
            for (at++; at < format.Length && "+-# 0".Contains(format[at], StringComparison.Ordinal); at++)
            {
                directive.Flags += format[at];
            }
            directive.Width = Number(format, ref at) ?? 0;
            if (at < format.Length && format[at] == '.')
            {
                at++;
                directive.Precision = Number(format, ref at) ?? 0;
            }
            if (at >= format.Length)
            {
                text.Append("%!(NOVERB)");
                break;
            }
            directive.Verb = format[at];
            if (directive.Verb is '*' or '[' || directive.Flags.Contains('#', StringComparison.Ordinal))
            {
                throw Unsupported(format[start..(at + 1)]);
            }
            text.Append(
                directive.Verb == '%' ? "%"
                : next >= arguments.Count ? $"%!{directive.Verb}(MISSING)"
                : directive.Of(arguments[next++])
                    ?? throw Unsupported($"{format[start..(at + 1)]} of {TemplateValues.KindOf(arguments[next - 1])}"));
            if (text.Length > MaxLength)
            {
                throw new TemplateException($"printf would write more than {MaxLength} characters");
            }
        }
        if (next < arguments.Count)
        {
            text.Append("%!(EXTRA ").AppendJoin(", ", arguments.Skip(next).Select(
                static a => $"{TemplateValues.KindOf(a)}={TemplateValues.ToText(a)}")).Append(')');
        }
        return text.ToString();
    }

    private static TemplateException Unsupported(string what) => new($"printf: {what} is not supported here");

    private static int? Number(string format, ref int at)
    {
        int start = at;
        while (at < format.Length && char.IsAsciiDigit(format[at]))
        {
            at++;
        }
        return start == at ? null
            : int.TryParse(format.AsSpan(start, at - start), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                && number <= MaxWidth ? number
            : throw new TemplateException($"printf: the width {format[start..at]} is more than {MaxWidth}");
    }

    private sealed class Directive
    {
        public string Flags { get; set; } = "";

        public int Width { get; set; }

        public int? Precision { get; set; }

        public char Verb { get; set; }

        /// <summary>Formats a value; null if only Go supports it.</summary>
        public string? Of(object value)
        {
            bool isPlain = Precision is null && !Has(' ') && !Has('+');
            string? text = (value, Verb) switch
            {
                (string s, 's' or 'v') => Cut(s),
                (string s, 'q') when !Has('+') => Quoted(Cut(s)),
                (string s, 'x') when isPlain => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(s)),
                (string s, 'X') when isPlain => Convert.ToHexString(Encoding.UTF8.GetBytes(s)),
                (long n, 'd' or 'v') => Signed(n, Magnitude(n).ToString(CultureInfo.InvariantCulture)),
                (long n, 'x') => Signed(n, Magnitude(n).ToString("x", CultureInfo.InvariantCulture)),
                (long n, 'X') => Signed(n, Magnitude(n).ToString("X", CultureInfo.InvariantCulture)),
                (long n, 'o') => Signed(n, Convert.ToString((long)Magnitude(n), 8)),
                (long n, 'b') => Signed(n, Convert.ToString((long)Magnitude(n), 2)),
                (long n, 'c') =>
                    (n is >= 0 and <= int.MaxValue && Rune.IsValid((int)n) ? new Rune((int)n) : Rune.ReplacementChar).ToString(),
                (bool b, 't' or 'v') => b ? "true" : "false",
                (IReadOnlyDictionary<string, object> or TemplateStruct, 's' or 'v') when isPlain && Width == 0 =>
                    TemplateValues.ToText(value),
                _ => null,
            };
            if (text is not null || IsKnownToGo(value))
            {
                return text is null ? null : Padded(text, value);
            }
            (char wrong, Verb) = (Verb, 'v');
            return $"%!{wrong}({TemplateValues.KindOf(value)}={Of(value)})";
        }

        private bool IsKnownToGo(object value) => Verb == 'T' || value switch
        {
            string => Verb is 'q' or 'x' or 'X',
            long => Verb is 'O' or 'q' or 'U',
            bool => false,
            _ => true,
        };

        private bool Has(char flag) => Flags.Contains(flag, StringComparison.Ordinal);

        private string Cut(string text) =>
            Precision is { } max && Length(text) > max ? string.Concat(text.EnumerateRunes().Take(max)) : text;

        private static int Length(string text) => text.EnumerateRunes().Count();

        private static string Quoted(string text) => $"\"{string.Concat(text.EnumerateRunes().Select(Escaped))}\"";

        private static string Escaped(Rune rune) => rune.Value switch
        {
            '\\' => "\\\\",
            '"' => "\\\"",
            '\a' => "\\a",
            '\b' => "\\b",
            '\f' => "\\f",
            '\n' => "\\n",
            '\r' => "\\r",
            '\t' => "\\t",
            '\v' => "\\v",
            < ' ' or 0x7F => $"\\x{rune.Value:x2}",
            _ => rune.ToString(),
        };

        // The lowest number has no positive counterpart.
        private static ulong Magnitude(long n) => n < 0 ? (ulong)-(n + 1) + 1 : (ulong)n;

        private string Signed(long number, string digits) =>
            (number < 0 ? "-" : Has('+') ? "+" : Has(' ') ? " " : "") + digits.PadLeft(Precision ?? 0, '0');

        private string Padded(string text, object value)
        {
            int missing = Width - Length(text);
            if (missing <= 0)
            {
                return text;
            }
            if (Has('-'))
            {
                return text + new string(' ', missing);
            }
            if (!Has('0') || (value is long && Precision is not null))
            {
                return new string(' ', missing) + text;
            }
            int sign = value is long && text[0] is '-' or '+' or ' ' ? 1 : 0;
            return text[..sign] + new string('0', missing) + text[sign..];
        }
    }
}
