using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Configuration;

/// <summary>The configuration of the balancer. It is immutable and always replaced as a whole.</summary>
public sealed record BalancerConfig
{
    /// <summary>The ports of a worker, in order.</summary>
    public required IReadOnlyList<InterfaceConfig> Interfaces { get; init; }

    /// <summary>The virtual services.</summary>
    public required IReadOnlyList<ServiceConfig> Services { get; init; }

    /// <summary>Source addresses whose packets are dropped; at most 100,000 together with <see cref="DeniedNetworks"/>.</summary>
    public IReadOnlyCollection<IpAddr> Denied { get; init; } = [];

    /// <summary>Networks whose packets are dropped.</summary>
    public IReadOnlyCollection<LinkAddress> DeniedNetworks { get; init; } = [];

    /// <summary>The number of entries in each service's Maglev table, which must be a prime. The paper uses 65,537.</summary>
    public int TableSize { get; init; } = 65_537;

    /// <summary>
    /// The seed of the hash functions. All machines that balance the same services need the same seed, and it is best kept secret.
    /// </summary>
    public ulong HashSeed { get; init; }
}

/// <summary>The addresses and gateways of a port.</summary>
/// <param name="Addresses">The balancer's own addresses on the port, each with its subnet.</param>
public sealed record InterfaceConfig(IReadOnlyList<LinkAddress> Addresses)
{
    /// <summary>The router for IPv4 addresses outside of all own subnets.</summary>
    public IpAddr? GatewayV4 { get; init; }

    /// <summary>The router for IPv6 addresses outside of all own subnets.</summary>
    public IpAddr? GatewayV6 { get; init; }
}

/// <summary>An address with the prefix length of its subnet.</summary>
/// <param name="PrefixBits">The prefix length, 0 to 32 for IPv4, or to 128 for IPv6.</param>
public sealed record LinkAddress(IpAddr Address, int PrefixBits)
{
    /// <summary>Whether an address is in this subnet.</summary>
    public bool Contains(IpAddr other)
    {
        if (Address.IsV4 != other.IsV4)
        {
            return false;
        }
        int bits = Address.IsV4 ? PrefixBits + 96 : PrefixBits;
        UInt128 difference = new UInt128(Address.High, Address.Low) ^ new UInt128(other.High, other.Low);
        return bits == 0 || difference >> (128 - bits) == 0;
    }

    /// <summary>Parses <c>192.0.2.1/24</c>.</summary>
    /// <exception cref="FormatException">The text is not an address with a valid prefix length.</exception>
    public static LinkAddress Parse(string text)
    {
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        var address = IpAddr.Parse(slash < 0 ? text : text[..slash]);
        return slash > 0 && int.TryParse(text.AsSpan(slash + 1), out int bits) && bits >= 0 && bits <= address.SizeBytes * 8
            ? new LinkAddress(address, bits)
            : throw new FormatException(
                $"'{text}' is not an address with a prefix length: expected for example 192.0.2.1/24 or 2001:db8::1/64");
    }
}

/// <summary>How packets reach a backend.</summary>
public enum BalanceMode
{
    /// <summary>
    /// Direct server return: only the destination's Ethernet address changes. The backend has the service's address and replies to clients
    /// directly.
    /// </summary>
    Dsr,

    /// <summary>
    /// Network address translation: the destination becomes the backend's address, and the source stays the client's. The backend's route
    /// to the clients must lead through the balancer.
    /// </summary>
    Nat,
}

/// <summary>A virtual service: an address behind which there are several backends.</summary>
/// <param name="Name">The name for users.</param>
/// <param name="Address">The address that clients connect to.</param>
/// <param name="Port">The port that clients connect to.</param>
/// <param name="Protocol"><see cref="IpProtocol.Tcp"/> or <see cref="IpProtocol.Udp"/>.</param>
/// <param name="Mode">How packets reach backends.</param>
public sealed record ServiceConfig(
    string Name, IpAddr Address, ushort Port, byte Protocol, BalanceMode Mode, IReadOnlyList<BackendConfig> Backends);

/// <summary>Which flows a backend receives.</summary>
public enum BackendState
{
    /// <summary>New and existing flows.</summary>
    Active,

    /// <summary>Only existing flows.</summary>
    Draining,

    /// <summary>None: the backend is down, and its flows move to others.</summary>
    Down,
}

/// <summary>A server behind a virtual service.</summary>
/// <param name="Address">Its address, of the same IP version as the service's.</param>
/// <param name="Port">Its port; with <see cref="BalanceMode.Dsr"/> it must be the service's port.</param>
public sealed record BackendConfig(IpAddr Address, ushort Port)
{
    /// <summary>Its share relative to the others, 0 to 65,535; 0 means that it only keeps existing flows.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>Which flows it receives.</summary>
    public BackendState State { get; init; }
}

/// <summary>A configuration is invalid; the message says why.</summary>
public sealed class BalancerConfigException(string message) : Exception(message);
