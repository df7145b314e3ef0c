using System.CommandLine;
using System.Globalization;

namespace Skep.CommandLine;

/// <summary>How a flag is written in help texts and manual pages.</summary>
public static class FlagText
{
    /// <summary>The flag's single letter, such as <c>-f</c>; null where it has none.</summary>
    public static string? Letter(Option flag) => flag.Aliases.FirstOrDefault(a => a is ['-', >= 'a' and <= 'z']);

    /// <summary>The flag's name and the kind of its value.</summary>
    public static string Name(Option flag) => flag.HelpName is null ? flag.Name : $"{flag.Name} {flag.HelpName}";

    /// <summary>What the flag does, with its default value and its other names.</summary>
    /// <param name="namesDefault">Whether the command applies a default.</param>
    public static string Words(Option flag, bool namesDefault)
    {
        string words = flag.Description ?? "";
        int given = words.IndexOf(" (default", StringComparison.Ordinal);
        if (!namesDefault && given >= 0)
        {
            words = words.Remove(given, words.IndexOf(')', given) + 1 - given);
        }
        else if (given < 0 && flag.HasDefaultValue && flag.ValueType != typeof(bool))
        {
            words += $" (default {Convert.ToString(flag.GetDefaultValue(), CultureInfo.InvariantCulture)})";
        }
        string[] others = [.. flag.Aliases.Where(a => a.StartsWith("--", StringComparison.Ordinal))];
        return others.Length == 0 ? words : $"{words} (also {string.Join(", ", others)})";
    }
}
