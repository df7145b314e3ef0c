using System.Globalization;
using Skep.Api;

namespace Skep.Agent.Metering;

/// <summary>Finds numbers in the texts of /proc and /sys. A number that is not there is NaN.</summary>
internal static class KernelText
{
    /// <summary>USER_HZ, the unit of CPU time in /proc.</summary>
    public const double TicksPerSecond = 100;

    public const double KiB = 1024;

    private const string Blanks = " \t\n";
    private const int TransmittedColumn = 8;

    /// <summary>The word with this index, as a number.</summary>
    public static double Column(ReadOnlySpan<char> text, int index)
    {
        foreach (Range word in text.SplitAny(Blanks))
        {
            if (!text[word].IsEmpty && index-- == 0)
            {
                return ulong.TryParse(text[word], NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : double.NaN;
            }
        }

        return double.NaN;
    }

    /// <summary>The number after a key that begins a word. The key includes its separator, as <c>rbytes=</c> does.</summary>
    public static double Field(ReadOnlySpan<char> text, string key)
    {
        for (int at; (at = text.IndexOf(key)) >= 0; text = text[(at + key.Length)..])
        {
            if (at == 0 || char.IsWhiteSpace(text[at - 1]))
            {
                return Column(text[(at + key.Length)..], 0);
            }
        }

        return double.NaN;
    }

    public static string[] Lines(string? text) => text?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>The bytes of some interfaces in the text of <c>net/dev</c>. The loopback never counts.</summary>
    public static UsageSample Traffic(string? text, Func<string, bool> counts)
    {
        UsageSample sum = UsageSample.None;
        foreach (string line in Lines(text))
        {
            if (line.Split(':', StringSplitOptions.TrimEntries) is [not "lo" and var name, var numbers] && counts(name))
            {
                sum = sum.Plus(UsageSample.None with { Received = Column(numbers, 0), Transmitted = Column(numbers, TransmittedColumn) });
            }
        }

        return sum;
    }
}
