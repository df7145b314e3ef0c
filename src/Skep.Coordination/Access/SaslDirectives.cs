using System.Text;

namespace Skep.Coordination.Access;

/// <summary>Parses DIGEST-MD5 messages: lists of <c>name=value</c> with optionally quoted values (RFC 2831, 7.1).</summary>
internal static class SaslDirectives
{
    private const int MaxDirectives = 32;

    /// <summary>Parses the directives; values have one byte per character.</summary>
    /// <exception cref="SaslRefusedException">The list is malformed, or has a duplicate name.</exception>
    public static Dictionary<string, string> Read(ReadOnlySpan<byte> token)
    {
        var found = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        ReadOnlySpan<byte> rest = token.Trim(" \t\r\n,"u8);
        while (!rest.IsEmpty)
        {
            int end = rest.IndexOf((byte)'=');
            if (end <= 0)
            {
                throw new SaslRefusedException("a directive has no value");
            }
            string name = Encoding.Latin1.GetString(rest[..end].Trim(" \t\r\n"u8));
            rest = rest[(end + 1)..].TrimStart(" \t\r\n"u8);
            string value = rest is [(byte)'"', ..] ? Quoted(ref rest) : Plain(ref rest);
            if (found.Count == MaxDirectives || !found.TryAdd(name, value))
            {
                throw new SaslRefusedException(
                    found.Count == MaxDirectives ? $"more than {MaxDirectives} directives" : $"{name} appears twice");
            }
            rest = rest.TrimStart(" \t\r\n"u8);
            if (!rest.IsEmpty && rest[0] != (byte)',')
            {
                throw new SaslRefusedException($"unexpected text after the value of {name}");
            }
            rest = rest.TrimStart(" \t\r\n,"u8);
        }
        return found;
    }

    private static string Plain(ref ReadOnlySpan<byte> rest)
    {
        int end = rest.IndexOf((byte)',');
        ReadOnlySpan<byte> value = end < 0 ? rest : rest[..end];
        rest = rest[value.Length..];
        return Encoding.Latin1.GetString(value.TrimEnd(" \t\r\n"u8));
    }

    private static string Quoted(ref ReadOnlySpan<byte> rest)
    {
        var value = new StringBuilder();
        for (int i = 1; i < rest.Length; i++)
        {
            if (rest[i] == (byte)'"')
            {
                rest = rest[(i + 1)..];
                return value.ToString();
            }
            i += rest[i] == (byte)'\\' && i + 1 < rest.Length ? 1 : 0;
            value.Append((char)rest[i]);
        }
        throw new SaslRefusedException("unterminated quote");
    }
}
