using System.Numerics;

namespace Skep.Api;

/// <summary>Converts unsigned big-endian bytes to and from base 36 (digits 0-9a-z), the form of join tokens and ids.</summary>
public static class Base36
{
    private const string Digits = "0123456789abcdefghijklmnopqrstuvwxyz";

    // A division allocates, so each yields several digits.
    private const int GroupDigits = 5, GroupBase = 36 * 36 * 36 * 36 * 36;

    /// <summary>Converts a number to text, with leading zeros up to <paramref name="padToLength"/> characters.</summary>
    public static string Encode(ReadOnlySpan<byte> bigEndian, int padToLength)
    {
        var value = new BigInteger(bigEndian, isUnsigned: true, isBigEndian: true);
        Span<char> buffer = stackalloc char[bigEndian.Length * 2 + GroupDigits];
        int at = buffer.Length;
        while (!value.IsZero)
        {
            value = BigInteger.DivRem(value, GroupBase, out BigInteger remainder);
            int group = (int)remainder;
            for (int i = 0; i < GroupDigits; i++, group /= 36)
            {
                buffer[--at] = Digits[group % 36];
            }
        }

        return new string(buffer[at..].TrimStart('0')).PadLeft(padToLength, '0');
    }

    /// <summary>
    /// Returns false if a character is not a base-36 digit, or the number does not fit into <paramref name="destination"/>.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<char> text, Span<byte> destination)
    {
        BigInteger value = BigInteger.Zero;
        foreach (char c in text)
        {
            int digit = Digits.IndexOf(c, StringComparison.Ordinal);
            if (digit < 0)
            {
                return false;
            }

            value = value * 36 + digit;
        }

        int sizeBytes = value.GetByteCount(isUnsigned: true);
        if (sizeBytes > destination.Length)
        {
            return false;
        }

        destination.Clear();
        return value.TryWriteBytes(destination[^sizeBytes..], out _, isUnsigned: true, isBigEndian: true);
    }
}
