using System.Net;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Dns;

/// <summary>A service or a task on one network, with canonical names.</summary>
internal sealed class NameOwner
{
    private NameOwner(string networkId, string serviceId, IEnumerable<string> names, IEnumerable<string> addresses)
    {
        NetworkId = networkId;
        ServiceId = serviceId;
        Names = [.. names.Select(DnsName.Canonical).Where(static name => name.Length > 0).Distinct()];
        IPAddress[] parsed = Addresses.Parse(addresses);
        IPv4 = parsed.OfFamily(ipv6: false) is { } four ? new(AddressBits.Of(four)) : null;
        IPv6 = parsed.OfFamily(ipv6: true) is { } six ? new(AddressBits.Of(six)) : null;
    }

    public string NetworkId { get; }

    public string ServiceId { get; }

    /// <summary>Its name, then its aliases.</summary>
    public string[] Names { get; }

    /// <summary>A task's address, or a service's virtual IP.</summary>
    public AddressPool.Member? IPv4 { get; }

    public AddressPool.Member? IPv6 { get; }

    public bool IsService { get; private init; }

    public bool IsServingTask { get; private init; }

    /// <summary>A service's stack; empty for none, and for a task.</summary>
    public string Stack { get; private init; } = "";

    /// <summary>Whether it is a service with one task.</summary>
    public bool HasOneTask { get; private init; }

    /// <summary>A task's host name; empty for none.</summary>
    public string Hostname { get; private init; } = "";

    /// <summary>Whether it belongs to no service, as a container that is attached to the network.</summary>
    public bool IsContainer => !IsService && ServiceId.Length == 0;

    /// <summary>Whether its names stand for its serving tasks, as with <c>dnsrr</c>.</summary>
    public bool IsRoundRobin => IsService && IPv4 is null && IPv6 is null;

    /// <summary>Null for the kinds of entries that have no names.</summary>
    public static NameOwner? Of(EndpointEntry entry) => entry switch
    {
        { Service: { } s } => new(s.NetworkId, s.ServiceId, [s.Name, .. s.Aliases], s.VirtualIps)
        {
            IsService = true,
            Stack = s.Stack,
            HasOneTask = s.HasOneTask,
        },
        { Task: { } t } => new(t.NetworkId, t.ServiceId, [t.Name, .. t.Aliases], t.Addresses)
        {
            IsServingTask = t.Serving,
            Hostname = DnsName.Canonical(t.Hostname),
        },
        _ => null,
    };

    public AddressPool.Member? Address(bool ipv6) => ipv6 ? IPv6 : IPv4;
}
