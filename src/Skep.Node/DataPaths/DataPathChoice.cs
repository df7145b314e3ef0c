using System.Net;
using Skep.Api;
using Skep.Networking.Model;
using Skep.Node.Addresses;

namespace Skep.Node.DataPaths;

/// <summary>Chooses the address of a node's tunnels, and the link that carries them. Pure.</summary>
internal static class DataPathChoice
{
    // The smallest packet that every IPv4 host must accept, in a tunnel over IPv6.
    private const int MinUplinkMtu = 576 + 70;

    private const string Example = "start swarmd with --data-path-addr ADDRESS";

    public static DataPathState Choose(DataPathFacts facts)
    {
        if (facts.Flag == DataPathFlags.None)
        {
            return DataPathState.Off($"swarmd runs with --data-path-addr {DataPathFlags.None}; remove the flag");
        }

        IPAddress? address = facts.Flag is { } flag ? DataPathFlags.AddressIn(flag) ?? AddressOf(facts, flag) : Detect(facts);
        if (address is null)
        {
            return facts.Flag is not null
                ? DataPathState.Unavailable($"--data-path-addr {facts.Flag}: this machine has no such interface with an address; {Example}")
                : facts.IsLoopbackOnly || !facts.Links.Any(static link => link.IsUplink)
                ? DataPathState.Off($"the node is reachable only from its own machine; {Example}")
                : DataPathState.Unavailable($"this machine has no route to the managers; check its network, or {Example}");
        }

        // An address behind NAT is on no link. Its packets take the same link as those to the managers.
        MachineLink? uplink = facts.LinkWith(address)
            ?? facts.TowardsManagers.Select(facts.LinkWith).FirstOrDefault(static link => link is { IsLoopback: false })
            ?? facts.DefaultLink;
        if (uplink is null)
        {
            return DataPathState.Unavailable($"this machine has neither the address {address} nor a default route; {Example}");
        }

        if (uplink.Mtu < MinUplinkMtu)
        {
            return DataPathState.Unavailable(
                $"{uplink.Name} has MTU {uplink.Mtu}, and tunnels need {MinUplinkMtu}; raise it, or {Example}");
        }

        IEnumerable<IPAddress> others = facts.Links.Where(static link => link.IsUplink).SelectMany(static link => link.Addresses)
            .Where(other => !other.Equals(address)).Distinct()
            .OrderBy(static other => other.IsIPv6()).ThenBy(static other => $"{other}", StringComparer.Ordinal);
        var path = new DataPath(address, facts.Port, uplink.Name, uplink.Mtu) { IsVpn = uplink.IsVpn };
        return new(path, string.Join(',', others.Take(DataPathLabels.MaxAddresses)));
    }

    private static IPAddress? Detect(DataPathFacts facts)
    {
        // Peers have the address, so it stays for as long as the machine has it.
        if (facts.Current is { } current && facts.LinkWith(current) is not null)
        {
            return current;
        }

        if (facts.IsLoopbackOnly)
        {
            return null;
        }

        return facts.OwnAddress ?? facts.TowardsManagers.FirstOrDefault(static address => !IPAddress.IsLoopback(address))
            ?? (facts.IsManager && facts.DefaultLink is { } link ? AddressOf(facts, link.Name) : null);
    }

    private static IPAddress? AddressOf(DataPathFacts facts, string name) =>
        facts.Links.FirstOrDefault(link => link.Name == name)?.Addresses
            .OrderByDescending(address => address.Equals(facts.Current)).ThenBy(static address => address.IsIPv6()).FirstOrDefault();
}

/// <summary>What the choice of a data path depends on.</summary>
internal sealed record DataPathFacts
{
    /// <summary>The value of <c>--data-path-addr</c>.</summary>
    public string? Flag { get; init; }

    public int Port { get; init; } = DataPath.DefaultPort;

    /// <summary>The address of the data path in use.</summary>
    public IPAddress? Current { get; init; }

    public bool IsManager { get; init; }

    /// <summary>A manager's advertised address, or else the one that it listens on; null for a wildcard and for a worker.</summary>
    public IPAddress? OwnAddress { get; init; }

    /// <summary>The local addresses of the routes to the other managers; the loopback's for a manager on this machine.</summary>
    public IReadOnlyList<IPAddress> TowardsManagers { get; init; } = [];

    /// <summary>The managers that are left out, because their name does not resolve or there is no route to them.</summary>
    public IReadOnlyList<string> Failures { get; init; } = [];

    public IReadOnlyList<MachineLink> Links { get; init; } = [];

    /// <summary>Whether the node's part of the cluster is confined to this machine.</summary>
    public bool IsLoopbackOnly => IsManager
        ? OwnAddress is not null && IPAddress.IsLoopback(OwnAddress)
        : TowardsManagers.Count > 0 && TowardsManagers.All(IPAddress.IsLoopback);

    /// <summary>The link with the default route, or else the first one with an address.</summary>
    public MachineLink? DefaultLink => Links.FirstOrDefault(static link => link.HasDefaultRoute && link.Addresses.Count > 0)
        ?? Links.FirstOrDefault(static link => link.IsUplink);

    public MachineLink? LinkWith(IPAddress address) =>
        Links.FirstOrDefault(link => link.Addresses.Contains(address) || (link.IsLoopback && IPAddress.IsLoopback(address)));
}

/// <summary>A network interface, and its addresses that are neither link-local nor temporary.</summary>
internal sealed record MachineLink(string Name, int Mtu, IReadOnlyList<IPAddress> Addresses, bool HasDefaultRoute = false)
{
    /// <inheritdoc cref="DataPath.IsVpn"/>
    public bool IsVpn { get; init; }

    public bool IsLoopback => Name == "lo";

    /// <summary>Whether other machines may reach this one through it.</summary>
    public bool IsUplink => Addresses.Count > 0 && !IsLoopback && (HasDefaultRoute || !LinkNames.IsForContainers(Name));
}
