using System.Security.Cryptography;

namespace Skep.Identity.Tokens;

/// <summary>
/// Converts the key that unlocks an autolocked manager from and to text: <c>SWMKEY-1-</c> and 32 random bytes in base64 without padding
/// (source: moby/swarmkit manager/encryption).
/// </summary>
public static class UnlockKey
{
    private const string Prefix = "SWMKEY-1-";

    public const int SizeBytes = 32;

    /// <summary>Creates a random key.</summary>
    public static byte[] Generate() => RandomNumberGenerator.GetBytes(SizeBytes);

    /// <summary>Formats a key; an empty key (autolock is off) becomes an empty string.</summary>
    public static string Format(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? "" : Prefix + Convert.ToBase64String(key).TrimEnd('=');

    /// <summary>Parses a key.</summary>
    /// <exception cref="FormatException">The text is not an unlock key.</exception>
    public static byte[] Parse(string text)
    {
        if (text.StartsWith(Prefix, StringComparison.Ordinal))
        {
            string body = text[Prefix.Length..];
            string padded = body.PadRight((body.Length + 3) / 4 * 4, '=');
            byte[] key = new byte[padded.Length];
            if (Convert.TryFromBase64String(padded, key, out int sizeBytes) && sizeBytes == SizeBytes)
            {
                return key[..sizeBytes];
            }
        }

        throw new FormatException("invalid key: an unlock key looks like SWMKEY-1- and 43 characters of base64");
    }
}
