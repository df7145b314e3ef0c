using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>The characters that a literal, an escape, a class or a dot matches. .NET decides which they are. Thread-safe.</summary>
internal sealed partial class CharacterSet
{
    private const int AsciiChars = 128;

    private static readonly string AllCharacters = new([.. Enumerable.Range(0, char.MaxValue + 1).Select(static code => (char)code)]);

    private readonly string _text;
    private readonly RegexOptions _options;
    private readonly UInt128 _ascii;

    // The first character of each range, and the first one after it. Few texts need them, and they are smaller than a Regex.
    private int[]? _bounds;

    /// <exception cref="ArgumentException">The text is invalid.</exception>
    public CharacterSet(string text, RegexOptions options)
    {
        (_text, _options) = (text, options);
        foreach (ValueMatch match in new Regex(text, options).EnumerateMatches(AllCharacters.AsSpan(0, AsciiChars)))
        {
            _ascii |= UInt128.One << match.Index;
        }
    }

    /// <summary>Whether <c>\b</c> takes it for a part of a word.</summary>
    public static bool IsWord(char? character) => character is { } one && WordCharacter().IsMatch([one]);

    public bool Contains(char character)
    {
        if (character < AsciiChars)
        {
            return ((_ascii >> character) & 1) != 0;
        }
        _bounds ??= FindBounds();
        int index = _bounds.AsSpan().BinarySearch((int)character);
        int boundsUpToIt = index >= 0 ? index + 1 : ~index;
        return int.IsOddInteger(boundsUpToIt);
    }

    [GeneratedRegex(@"^\b")]
    private static partial Regex WordCharacter();

    private int[] FindBounds()
    {
        List<int> bounds = [];
        foreach (ValueMatch range in new Regex($"(?:{_text})+", _options).EnumerateMatches(AllCharacters))
        {
            bounds.AddRange(range.Index, range.Index + range.Length);
        }
        return [.. bounds];
    }
}
