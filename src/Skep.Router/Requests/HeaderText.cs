using System.Buffers;
using System.Collections.Frozen;
using System.Text;

namespace Skep.Router.Requests;

/// <summary>Names and values of headers. Values are read and written as Latin-1, so that every byte passes unchanged.</summary>
internal static class HeaderText
{
    private static readonly SearchValues<char> TokenCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~");

    private static readonly FrozenSet<string> HopByHop = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authorization", "TE", "Transfer-Encoding", "Upgrade",
        "HTTP2-Settings");

    public static bool IsHopByHop(string name) => HopByHop.Contains(name);

    /// <summary>Whether a comma-separated list has a token.</summary>
    public static bool Lists(string list, string token)
    {
        foreach (Range item in list.AsSpan().Split(','))
        {
            if (list.AsSpan(item).Trim().Equals(token, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>The name as CGI, PHP and WSGI servers read it: they do not distinguish underscores and dots from hyphens.</summary>
    public static string Hyphenated(string name) => name.AsSpan().ContainsAny('_', '.') ? name.Replace('_', '-').Replace('.', '-') : name;

    /// <summary>One character for each byte of the text's UTF-8.</summary>
    public static string AsBytes(string text) => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <exception cref="FormatException">It is no header's name.</exception>
    public static string ConfiguredName(string name) => name.Length > 0 && !name.AsSpan().ContainsAnyExcept(TokenCharacters)
        ? name
        : throw new FormatException("a header's name is invalid; use letters, digits and hyphens");

    /// <exception cref="FormatException">It cannot be sent in a header.</exception>
    public static string ConfiguredValue(string value) => value.Any(static c => c is (< ' ' and not '\t') or '\x7f')
        ? throw new FormatException("a middleware's value has a control character; remove it")
        : AsBytes(value);

    /// <summary>A short text for a log, of what a client or task may have chosen.</summary>
    public static string Printable(string text) => string.Concat(text.Take(200).Select(static c => char.IsControl(c) ? ' ' : c));

    /// <summary>Whether the router decides a header itself, since it describes the connection or the length of the body.</summary>
    public static bool IsFraming(string name) => IsHopByHop(name) || name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase);
}
