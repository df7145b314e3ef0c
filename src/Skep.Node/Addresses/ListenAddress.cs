using System.Globalization;
using System.Net;

namespace Skep.Node.Addresses;

/// <summary>Parses listen addresses. An empty host means all addresses.</summary>
internal static class ListenAddress
{
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static IPEndPoint Parse(string text, string flag)
    {
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? "" : text[..colon].TrimStart('[').TrimEnd(']');
        if (colon < 0 || !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            || port == 0)
        {
            throw new NodeStartException($"{flag} {text}: expected host:port, for example 0.0.0.0:4242");
        }
        if (host.Length == 0)
        {
            return new IPEndPoint(IPAddress.IPv6Any, port);
        }
        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            return new IPEndPoint(IPAddress.Loopback, port);
        }
        return IPAddress.TryParse(host, out IPAddress? ip)
            ? new IPEndPoint(ip, port)
            : throw new NodeStartException(
                $"{flag} {text}: {host} is not an IP address; listen on an IP address, and advertise a host name with "
                + "--advertise-remote-api");
    }

    /// <summary>Parses a service's address, where a port alone means the loopback.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static IPEndPoint ParseOrLoopback(string text, string flag, int examplePort) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new IPEndPoint(IPAddress.Loopback, port)
        : text.Contains(':', StringComparison.Ordinal) && !text.Contains('/', StringComparison.Ordinal) ? Parse(text, flag)
        : throw new NodeStartException($"{flag} {text}: expected a port or host:port, for example {examplePort} or 0.0.0.0:{examplePort}");

    /// <summary>Whether a listener is bound to all addresses of the machine.</summary>
    public static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>The address at which local clients reach a listener.</summary>
    public static string FromHere(IPEndPoint listener) =>
        new IPEndPoint(IsWildcard(listener.Address) ? IPAddress.Loopback : listener.Address, listener.Port).ToString();
}
