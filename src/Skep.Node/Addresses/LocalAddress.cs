using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Skep.Node.Addresses;

/// <summary>Chooses the address to advertise if no flag specifies one.</summary>
internal static class LocalAddress
{
    private static readonly InterfaceAddress None = new("", IPAddress.Loopback);

    /// <summary>The advertised host:port of this node.</summary>
    public static string Advertised(NodeOptions options) =>
        options.AdvertisedRemoteApi ?? Advertise(ListenAddress.Parse(options.RemoteApi, "--listen-remote-api"));

    /// <summary>The same without the port.</summary>
    public static string AdvertisedHost(NodeOptions options)
    {
        string advertised = Advertised(options);
        return advertised[..advertised.LastIndexOf(':')];
    }

    /// <summary>The listener's address, or for a wildcard the machine's first non-loopback address.</summary>
    public static string Advertise(IPEndPoint listener) => Follow(listener)();

    /// <summary>
    /// Returns a function for the address to advertise at the time of each call. Its first result equals <see cref="Advertise"/>.
    /// </summary>
    public static Func<string> Follow(IPEndPoint listener)
    {
        if (!ListenAddress.IsWildcard(listener.Address))
        {
            return listener.ToString;
        }
        InterfaceAddress? told = null;
        return () =>
        {
            told = Choose(told, OfThisMachine());
            return new IPEndPoint(told.Address, listener.Port).ToString();
        };
    }

    /// <summary>
    /// Keeps the previous address while the machine has it, then takes the next one on the same interface. It never switches interfaces:
    /// between two DHCP leases, that would pick a container bridge.
    /// </summary>
    public static InterfaceAddress Choose(InterfaceAddress? previous, IReadOnlyList<InterfaceAddress> machine) =>
        previous is null || previous == None ? machine is [var first, ..] ? first : None
        : machine.FirstOrDefault(a => a.Address.Equals(previous.Address))
            ?? machine.FirstOrDefault(a => a.Interface == previous.Interface) ?? previous;

    /// <summary>The local address of a connection, never 0.0.0.0; null on the control socket.</summary>
    public static string? Of(ConnectionInfo connection) => connection.LocalIpAddress is { } ip && connection.LocalPort > 0
        ? new IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, connection.LocalPort).ToString()
        : null;

    private static InterfaceAddress[] OfThisMachine() =>
    [
        .. from nic in MachineInterfaces.List()
           where nic.OperationalStatus == OperationalStatus.Up && nic.NetworkInterfaceType != NetworkInterfaceType.Loopback
               && !LinkNames.IsSkeps(nic.Name)
           from unicast in nic.GetIPProperties().UnicastAddresses
           where unicast.Address.AddressFamily == AddressFamily.InterNetwork
           select new InterfaceAddress(nic.Name, unicast.Address),
    ];
}

/// <summary>An address of the machine, and the network interface that has it.</summary>
internal sealed record InterfaceAddress(string Interface, IPAddress Address);
