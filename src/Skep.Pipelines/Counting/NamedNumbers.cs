using System.Globalization;

namespace Skep.Pipelines.Counting;

/// <summary>Numbers in a text such as <c>after=5 end=7</c>. Readers ignore what they do not know, so later versions can add more.</summary>
internal static class NamedNumbers
{
    /// <summary>A number to append to a text; nothing for zero.</summary>
    public static string Optional(string name, long value) => value == 0 ? "" : FormattableString.Invariant($" {name}={value}");

    public static long? Find(string text, string name) =>
        text.Split(' ').LastOrDefault(w => w.StartsWith(name + "=", StringComparison.Ordinal)) is { } word
            && long.TryParse(word.AsSpan(name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? value : null;
}
