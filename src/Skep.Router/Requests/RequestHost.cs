using System.Buffers;
using System.Globalization;

namespace Skep.Router.Requests;

/// <summary>A Host header, split without allocation.</summary>
internal readonly struct RequestHost
{
    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._");

    private static readonly SearchValues<char> AddressCharacters = SearchValues.Create("abcdefABCDEF0123456789:.");

    private readonly int _nameLength;

    private RequestHost(string header, int nameLength, int port) => (Header, _nameLength, Port) = (header, nameLength, port);

    /// <summary>As the client sent it. An HTTP/1.0 client may send none.</summary>
    public string Header { get; }

    /// <summary>0 if the header has none.</summary>
    public int Port { get; }

    /// <summary>Without the port and a trailing dot, in the client's capitalization.</summary>
    public ReadOnlySpan<char> Name => Header.AsSpan(0, _nameLength);

    public static bool TryParse(string header, out RequestHost host)
    {
        host = default;
        ReadOnlySpan<char> name = header;
        ushort port = 0;
        int colon = name.LastIndexOf(':');
        if (colon >= 0 && name[^1] != ']')
        {
            if (!ushort.TryParse(name[(colon + 1)..], NumberStyles.None, null, out port))
            {
                return false;
            }
            name = name[..colon];
        }
        bool isValid = name is ['[', .. var address, ']']
            ? !address.ContainsAnyExcept(AddressCharacters)
            : !name.ContainsAnyExcept(NameCharacters) && !name.StartsWith('.') && !name.Contains("..", StringComparison.Ordinal);
        host = new RequestHost(header, name.TrimEnd('.').Length, port);
        return isValid;
    }
}
