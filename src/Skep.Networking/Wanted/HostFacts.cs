using System.Net;
using Skep.Networking.Model;

namespace Skep.Networking.Wanted;

/// <summary>What the wanted state depends on of the machine itself.</summary>
/// <param name="Addresses">The addresses of all links, with each link's primary one first.</param>
/// <param name="Listeners">The ports on which processes listen, with their addresses.</param>
internal sealed record HostFacts(
    IReadOnlyList<(string Link, IPAddress Address)> Addresses, IReadOnlySet<(PortKey Port, IPAddress Address)> Listeners, bool HasIPv6)
{
    public static HostFacts None { get; } = new([], new HashSet<(PortKey, IPAddress)>(), false);

    /// <summary>The addresses that other machines or containers can reach, without those of Skep's links.</summary>
    public IEnumerable<(string Link, IPAddress Address)> RoutableAddresses =>
        Addresses.Where(static a => !IPAddress.IsLoopback(a.Address) && !a.Address.IsIPv6LinkLocal && !Reserved.IsOwnLink(a.Link));

    /// <summary>The bridges of Docker and Podman. The default ones may not exist yet.</summary>
    public IEnumerable<string> EngineBridges => Addresses.Select(static a => a.Link).Where(IsEngineBridge).Concat(["docker0", "podman0"]);

    public bool Has(IPAddress address) => Addresses.Any(a => a.Address.Equals(address));

    /// <summary>Whether a process listens on all addresses of a family. An IPv6 socket accepts both.</summary>
    public bool ListensOnAll(PortKey port, IPFamily family) =>
        Listeners.Contains((port, IPAddress.IPv6Any)) || Listeners.Contains((port, family.Any));

    /// <summary>
    /// The address of the machine to which a process has bound a port; null if it listens on all, or only on the loopback.
    /// </summary>
    public IPAddress? BoundAddress(PortKey port, IPFamily family) => ListensOnAll(port, family) ? null : Addresses
        .Select(static a => a.Address)
        .FirstOrDefault(a => IPFamily.Of(a) == family && !IPAddress.IsLoopback(a) && !a.IsIPv6LinkLocal && Listeners.Contains((port, a)));

    // Docker names a network's bridge after the first 12 digits of its ID, and Podman numbers them.
    private static bool IsEngineBridge(string link) =>
        link is "docker_gwbridge" || (link is ['b', 'r', '-', .. { Length: 12 } id] && id.All(char.IsAsciiHexDigitLower))
        || link.AsSpan().TrimEnd("0123456789") is "podman" or "cni-podman";
}
