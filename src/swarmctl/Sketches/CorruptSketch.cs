using System.Text;

namespace Swarmctl.Sketches;

/// <summary>Recognizes saved sketches that another program has treated as text, and knows how to save them correctly.</summary>
internal static class CorruptSketch
{
    private const string Remedy = "save the string's bytes with `redis-cli --raw GET KEY > FILE`";

    /// <summary>What corrupted the bytes and how to avoid it; null if the cause is not known.</summary>
    public static string? Cause(ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimEnd("\r\n"u8).IsEmpty)
        {
            return "it is empty: the key probably does not exist in Redis";
        }
        if (bytes.StartsWith("\"HYLL"u8) || bytes.StartsWith("HYLL\\x"u8) || bytes.StartsWith("1) \"HYLL"u8))
        {
            return $"redis-cli has quoted the bytes of this HyperLogLog to display them; {Remedy}";
        }
        if (bytes.StartsWith("SFlMTA"u8) || bytes.StartsWith("U0tTS"u8))
        {
            return "this is base64; decode it first: `base64 -d FILE > OTHER`";
        }
        if (bytes is [0xff, 0xfe, (byte)'H' or (byte)'S', 0, (byte)'Y' or (byte)'K', 0, ..])
        {
            return $"PowerShell wrote the bytes as UTF-16 text, which corrupted them; {Remedy} in another shell, or put `cmd /c` in front";
        }
        return Encoding.UTF8.GetString(bytes[..Math.Min(bytes.Length, 200)]) is { } text && IsErrorReply(text)
            ? $"it contains a Redis reply, not a value: {text.Trim()}"
            : null;
    }

    private static bool IsErrorReply(string text) =>
        text.StartsWith("WRONGTYPE ", StringComparison.Ordinal) || text.StartsWith("NOAUTH ", StringComparison.Ordinal)
        || text.StartsWith("ERR ", StringComparison.Ordinal) || text.StartsWith("(error) ", StringComparison.Ordinal)
        || text.StartsWith("(nil)", StringComparison.Ordinal);
}
