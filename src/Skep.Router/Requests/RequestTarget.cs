using System.Globalization;
using System.Text;

namespace Skep.Router.Requests;

/// <summary>A request's path and query in the client's encoding. The path has no dot segments and no repeated slashes.</summary>
/// <param name="Query">Empty, or with its question mark.</param>
internal readonly record struct RequestTarget(string Path, string Query)
{
    /// <summary>Reads a target in origin form or absolute form.</summary>
    public static bool TryParse(string raw, out RequestTarget target)
    {
        target = default;

        // The target is written to the task as it is: a space would end it, and some servers cut it at a number sign.
        if (raw.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            return false;
        }
        int queryStart = raw.IndexOf('?');
        string path = queryStart < 0 ? raw : raw[..queryStart];
        if (path.Contains('#'))
        {
            return false;
        }
        if (!path.StartsWith('/'))
        {
            if (!path.StartsWith("http://", StringComparison.Ordinal) && !path.StartsWith("https://", StringComparison.Ordinal))
            {
                return false;
            }
            int pathStart = path.IndexOf('/', path.IndexOf(':') + "://".Length);
            path = pathStart < 0 ? "/" : path[pathStart..];
        }
        target = new RequestTarget(Normalize(path), queryStart < 0 ? "" : raw[queryStart..]);
        return true;
    }

    /// <summary>Removes dot segments, also encoded ones, and repeated slashes.</summary>
    public static string Normalize(string path)
    {
        if (!path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal)
            && !path.Contains("/%2e", StringComparison.OrdinalIgnoreCase))
        {
            return path;
        }
        List<string> kept = [];
        bool endsWithSlash = false;
        foreach (string segment in path.Split('/'))
        {
            string decoded = Decode(segment);
            endsWithSlash = decoded is "" or "." or "..";
            if (!endsWithSlash)
            {
                kept.Add(segment);
            }
            else if (decoded == ".." && kept.Count > 0)
            {
                kept.RemoveAt(kept.Count - 1);
            }
        }
        return $"/{string.Join('/', kept)}{(endsWithSlash && kept.Count > 0 ? "/" : "")}";
    }

    /// <summary>The form in which paths are compared: one character for each byte, with only <c>%2F</c> and <c>%25</c> encoded.</summary>
    public static string Decode(string path)
    {
        if (!path.Contains('%'))
        {
            return path;
        }
        var decoded = new StringBuilder(path.Length);
        for (int i = 0; i < path.Length;)
        {
            i += DecodeAt(path, i, decoded);
        }
        return decoded.ToString();
    }

    /// <summary>A path from a route or middleware, in the form of <see cref="Decode"/>.</summary>
    public static string DecodeConfigured(string path) => Decode(HeaderText.AsBytes(path));

    /// <summary>The length of the part of a path that decodes to a prefix of the given length.</summary>
    public static int EncodedLength(string path, int decodedLength)
    {
        if (!path.Contains('%'))
        {
            return decodedLength;
        }
        var decoded = new StringBuilder();
        int length = 0;
        while (decoded.Length < decodedLength)
        {
            length += DecodeAt(path, length, decoded);
        }
        return length;
    }

    private static int DecodeAt(string path, int index, StringBuilder decoded)
    {
        if (path[index] == '%' && index + 2 < path.Length
            && byte.TryParse(path.AsSpan(index + 1, 2), NumberStyles.AllowHexSpecifier, null, out byte value))
        {
            _ = (char)value switch
            {
                '/' => decoded.Append("%2F"),
                '%' => decoded.Append("%25"),
                _ => decoded.Append((char)value),
            };
            return 3;
        }
        _ = path[index] == '%' ? decoded.Append("%25") : decoded.Append(path[index]);
        return 1;
    }
}
