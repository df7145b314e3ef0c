using System.Net;
using Skep.Node.Addresses;

namespace Skep.Node.DataPaths;

/// <summary>Validates <c>--data-path-addr</c>, <c>--data-path-port</c> and <c>--wireguard-port</c>.</summary>
internal static class DataPathFlags
{
    /// <summary>The address that turns the data path off.</summary>
    public const string None = "none";

    private const int MaxLinkNameChars = 15;

    // Docker's range.
    private const int FirstPort = 1024, LastPort = 49151;

    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    public static void Check(NodeOptions options)
    {
        if (options.DataPathPort is < FirstPort or > LastPort)
        {
            throw new NodeStartException($"--data-path-port {options.DataPathPort}: expected a port from {FirstPort} to {LastPort}");
        }

        if (options.WireGuardPort is < FirstPort or > IPEndPoint.MaxPort || options.WireGuardPort == options.DataPathPort)
        {
            throw new NodeStartException(
                $"--wireguard-port {options.WireGuardPort}: expected a port from {FirstPort} to {IPEndPoint.MaxPort}, other than "
                + "--data-path-port");
        }

        if (options.DataPathAddress is { } text && !(AddressIn(text) is { } address ? IsUnicast(address) : IsLinkName(text)))
        {
            throw new NodeStartException(
                $"--data-path-addr {text}: expected an IP address of this machine without a port, an interface such as eth0, or {None}");
        }
    }

    /// <summary>The address in the flag; null for an interface.</summary>
    public static IPAddress? AddressIn(string text) =>
        IPAddress.TryParse(text, out IPAddress? address) && (text.Contains(':', StringComparison.Ordinal) || $"{address}" == text)
        && !text.Contains('[', StringComparison.Ordinal)
            ? address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address
            : null;

    private static bool IsUnicast(IPAddress address) => !ListenAddress.IsWildcard(address) && !address.IsIPv6LinkLocal
        && !address.IsIPv6Multicast && address.GetAddressBytes() is not [>= 224, _, _, _];

    private static bool IsLinkName(string text) => text.Length <= MaxLinkNameChars && text.Any(char.IsAsciiLetter)
        && !text.Any(static c => c is ':' or '/' || char.IsWhiteSpace(c));
}
