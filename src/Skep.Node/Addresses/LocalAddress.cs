using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Skep.Node.Addresses;

/// <summary>Addresses of this manager that others can use, where none is advertised.</summary>
internal static class LocalAddress
{
    private static readonly InterfaceAddress None = new("", IPAddress.Loopback);

    /// <summary>Where other nodes are told that they reach this one, host:port.</summary>
    public static string Advertised(NodeOptions options) =>
        options.AdvertisedRemoteApi ?? Advertise(ListenAddress.Parse(options.RemoteApi, "--listen-remote-api"));

    /// <summary>The same without the port.</summary>
    public static string AdvertisedHost(NodeOptions options)
    {
        string advertised = Advertised(options);
        return advertised[..advertised.LastIndexOf(':')];
    }

    /// <summary>What the cluster is told: the listener's own address, else the machine's first address that is not its loopback.</summary>
    public static string Advertise(IPEndPoint listener) => Follow(listener)();

    /// <summary>Tells at each call what the cluster is to be told then; the first call tells the same as <see cref="Advertise"/>.</summary>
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
    /// The former address for as long as the machine has it, then the next one of the same interface. An address of another interface never
    /// takes its place: a bridge of containers has one too, also while a lease has ended and the next has not begun.
    /// </summary>
    public static InterfaceAddress Choose(InterfaceAddress? former, IReadOnlyList<InterfaceAddress> machine) =>
        former is null || former == None ? machine is [var first, ..] ? first : None
        : machine.FirstOrDefault(a => a.Address.Equals(former.Address))
            ?? machine.FirstOrDefault(a => a.Interface == former.Interface) ?? former;

    /// <summary>The local address of the caller's connection, never 0.0.0.0; the fallback for callers on the control socket.</summary>
    public static string Of(ServerCallContext context, string fallback)
    {
        ConnectionInfo connection = context.GetHttpContext().Connection;
        return connection.LocalIpAddress is { } ip && connection.LocalPort > 0
            ? new IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, connection.LocalPort).ToString()
            : fallback;
    }

    private static InterfaceAddress[] OfThisMachine() =>
    [
        .. from nic in NetworkInterface.GetAllNetworkInterfaces()
           where nic.OperationalStatus == OperationalStatus.Up && nic.NetworkInterfaceType != NetworkInterfaceType.Loopback
           from unicast in nic.GetIPProperties().UnicastAddresses
           where unicast.Address.AddressFamily == AddressFamily.InterNetwork
           select new InterfaceAddress(nic.Name, unicast.Address),
    ];
}

/// <summary>An address of the machine, and the network interface that has it.</summary>
internal sealed record InterfaceAddress(string Interface, IPAddress Address);
