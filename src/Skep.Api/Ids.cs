using System.Security.Cryptography;

namespace Skep.Api;

/// <summary>
/// Creates ids for all objects in a cluster: 25 random characters in base 36, about 129 bits (source: moby/swarmkit identity/randomid.go).
/// </summary>
public static class Ids
{
    /// <summary>The number of characters in an id.</summary>
    public const int Length = 25;

    private const int EntropySizeBytes = 17;

    /// <summary>Creates an id that cannot be guessed.</summary>
    public static string New()
    {
        Span<byte> entropy = stackalloc byte[EntropySizeBytes];
        RandomNumberGenerator.Fill(entropy);
        return From(entropy);
    }

    /// <summary>Creates an id from a seeded generator, for simulations and tests.</summary>
    public static string New(Random random)
    {
        Span<byte> entropy = stackalloc byte[EntropySizeBytes];
        random.NextBytes(entropy);
        return From(entropy);
    }

    /// <summary>Whether a text has the form of an id.</summary>
    public static bool IsId(string? text) =>
        text is { Length: Length } && text.All(c => char.IsAsciiDigit(c) || char.IsAsciiLetterLower(c));

    // With the top bit set, a number of 136 bits always has 27 digits, of which all except the first and last are evenly distributed.
    private static string From(Span<byte> entropy)
    {
        entropy[0] |= 0x80;
        return Base36.Encode(entropy, 0)[1..(Length + 1)];
    }
}
