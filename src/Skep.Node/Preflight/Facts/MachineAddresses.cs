using System.Net;
using System.Net.NetworkInformation;
using Skep.Linux.Netlink;
using Skep.Node.Addresses;

namespace Skep.Node.Preflight.Facts;

/// <summary>The machine's addresses, and which of them are leased.</summary>
internal static class MachineAddresses
{
    // The gateway of VirtualBox's and QEMU's NAT.
    private static readonly IPAddress NatGateway = IPAddress.Parse("10.0.2.2");

    /// <summary>The addresses of all devices that are up, without the loopback.</summary>
    public static IReadOnlyList<DeviceAddress> All()
    {
        HashSet<IPAddress> leased = Leased();
        return
        [
            .. from device in Devices()
               from unicast in device.GetIPProperties().UnicastAddresses
               select new DeviceAddress(device.Name, unicast.Address, unicast.PrefixLength, leased.Contains(unicast.Address)),
        ];
    }

    /// <summary>The addresses that <see cref="All"/> leaves out.</summary>
    public static IReadOnlyCollection<IPAddress> Hidden() =>
    [
        .. OfHost().Where(static device => !IsUsual(device))
            .SelectMany(static device => device.GetIPProperties().UnicastAddresses).Select(static unicast => unicast.Address),
    ];

    /// <summary>VirtualBox or QEMU, if the machine is behind their NAT, which gives every machine the same address.</summary>
    public static string? NatProvider() => !Devices().Any(static device => device.GetIPProperties().GatewayAddresses.Any(
        static gateway => gateway.Address.Equals(NatGateway)))
        ? null
        : Text("/sys/class/dmi/id/product_name").Contains("VirtualBox", StringComparison.OrdinalIgnoreCase) ? "VirtualBox"
        : Text("/sys/class/dmi/id/sys_vendor").Contains("QEMU", StringComparison.OrdinalIgnoreCase) ? "QEMU"
        : null;

    private static HashSet<IPAddress> Leased()
    {
        try
        {
            return [.. RouteNetlink.Addresses().Where(static a => a.IsLeased).Select(static a => a.Address)];
        }
        catch (IOException)
        {
            // A sandbox may deny netlink. Only the warning about DHCP depends on it, and the other address checks must still run.
            return [];
        }
    }

    private static IEnumerable<NetworkInterface> Devices() => OfHost().Where(IsUsual);

    private static IEnumerable<NetworkInterface> OfHost() =>
        MachineInterfaces.List().Where(static device => !LinkNames.IsSkeps(device.Name));

    private static bool IsUsual(NetworkInterface device) =>
        device.OperationalStatus == OperationalStatus.Up && device.NetworkInterfaceType != NetworkInterfaceType.Loopback;

    private static string Text(string path) => File.Exists(path) ? File.ReadAllText(path) : "";
}
