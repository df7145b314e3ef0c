using System.Runtime.InteropServices;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// The steps to open and start a device. The caller must hold <see cref="DpdkEal.Control"/>, and must have called <see
/// cref="EalLog.Begin"/>.
/// </summary>
internal static unsafe class DeviceSetup
{
    private const int NotSupported = -95;
    private const string VirtualBus = "vdev";
    private static readonly HashSet<string> S_open = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Finds a device that EAL has initialized, or creates a virtual one.</summary>
    /// <returns>The number of the device.</returns>
    public static ushort Attach(string device, string name)
    {
        if (PciCard.IsAddress(name) && !DpdkEal.Has(name))
        {
            throw new IOException(
                $"DPDK was not started for the network card {name}: add it to {nameof(DpdkOptions)}.{nameof(DpdkOptions.PciDevices)}");
        }
        if (S_open.Contains(name))
        {
            throw new IOException($"'{name}' is already open");
        }
        ushort port;
        if (Eth.PortByName(name, &port) < 0)
        {
            Check(Eal.Probe(device), $"'{device}' cannot be opened");
            Check(Eth.PortByName(name, &port), $"no driver of DPDK supports '{name}' (its package, librte-net-…, may be missing)");
        }
        if (port >= Eth.MaxPorts)
        {
            throw new IOException($"'{name}' is device {port}: expected fewer than {Eth.MaxPorts}");
        }
        S_open.Add(name);
        return port;
    }

    /// <summary>Stops and closes a device; a virtual one no longer exists then.</summary>
    public static void Detach(ushort port, string name)
    {
        _ = Eth.Stop(port);
        _ = Eth.Close(port);
        if (!PciCard.IsAddress(name))
        {
            _ = Eal.Remove(VirtualBus, name);
        }
        S_open.Remove(name);
    }

    /// <summary>Sets up the queues of a device, and starts it.</summary>
    /// <returns>The name of its driver.</returns>
    public static string Start(ushort port, string name, IReadOnlyList<MbufPool> pools, ushort descriptors)
    {
        var info = new EthDeviceInfo();
        Check(Eth.Info(port, &info), $"the capabilities of '{name}' cannot be read");
        int queues = pools.Count, max = EthDeviceInfo.MaxQueues(&info, DpdkLibraries.Offsets);
        if (queues > max)
        {
            throw new IOException($"'{name}' supports {max} queues in each direction, but {queues} were requested");
        }
        var config = new EthConfig();
        if (queues > 1)
        {
            config.ReceiveMode = EthConfig.ByRss;
            config.RssTypes = info.RssTypes & EthConfig.IpTcpUdp;
            if (config.RssTypes == 0)
            {
                throw new IOException(
                    $"'{name}' cannot distribute frames to {queues} queues by addresses and ports (RSS): open it with one queue");
            }
        }
        Check(Eth.Configure(port, (ushort)queues, (ushort)queues, &config), $"'{name}' does not accept {queues} queues");
        ushort receive = descriptors, send = descriptors;
        Check(Eth.AdjustDescriptors(port, &receive, &send), $"'{name}' does not accept {descriptors} descriptors for each queue");
        // A device without a NUMA node returns -1, which means any node.
        uint socket = (uint)Eth.Socket(port);
        for (ushort queue = 0; queue < queues; queue++)
        {
            Check(Eth.SetUpReceive(
                port, queue, receive, socket, null, pools[queue].Native), $"receive queue {queue} of '{name}' cannot be set up");
            Check(Eth.SetUpSend(port, queue, send, socket, null), $"send queue {queue} of '{name}' cannot be set up");
        }
        Check(Eth.Start(port), $"'{name}' cannot be started");
        int multicast = Eth.AllMulticast(port);
        // Neighbours with IPv6 are found by multicast. A device without a filter receives it in any case.
        Check(multicast == NotSupported ? 0 : multicast, $"'{name}' does not accept multicast");
        return Marshal.PtrToStringUTF8((nint)info.DriverName) ?? "";
    }

    /// <summary>Converts a negative result to an exception with a description of what was attempted, and DPDK's messages.</summary>
    public static void Check(int result, string otherwise)
    {
        if (result < 0)
        {
            throw new IOException($"{otherwise} ({Eal.Text(result)}): {EalLog.Read()}");
        }
    }
}
