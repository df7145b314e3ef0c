using System.CommandLine;
using System.Globalization;

namespace Skep.CommandLine;

/// <summary>How a flag is shown in help, man pages and the reference.</summary>
internal static class FlagText
{
    /// <summary>The flag's single letter, such as <c>-f</c>; null if it has none.</summary>
    public static string? Letter(Option flag) => flag.Aliases.FirstOrDefault(a => a is ['-', >= 'a' and <= 'z']);

    /// <summary>The flag's name and the type of its value.</summary>
    public static string Name(Option flag) => flag.HelpName is null ? flag.Name : $"{flag.Name} {flag.HelpName}";

    /// <summary>The flag's description, with its default value and its aliases.</summary>
    public static string Description(Option flag, Command command)
    {
        // An update applies no defaults: settings without a flag keep their values.
        bool showsDefault = command.Name != "update";
        string words = flag.Description ?? "";
        int given = words.IndexOf(" (default", StringComparison.Ordinal);
        if (!showsDefault && given >= 0)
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
