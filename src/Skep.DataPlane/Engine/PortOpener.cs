using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Native;
using Skep.DataPlane.Packets;
using Skep.DataPlane.Ports;
using Skep.DataPlane.Ports.Tap;
using Skep.DataPlane.Workers;

namespace Skep.DataPlane.Engine;

/// <summary>An opened port, with a queue for each worker, and a note on options that its driver could not apply.</summary>
internal sealed record OpenPort(PortSpec Spec, string Driver, OpenDevice Device, IReadOnlyList<TapPort> Kernels, string Note) : IDisposable
{
    public string Name => Device.Name;

    public MacAddress Mac => Device.Queues[0].Mac;

    public WorkerPort ForWorker(int number) => new(Device.Queues[number], Kernels.Count > 0 ? Kernels[number] : null);

    /// <summary>Adds up a counter of all queues.</summary>
    public ulong Sum(Func<PortCounters, long> count) => (ulong)Device.Queues.Sum(q => count(q.Counters));

    /// <summary>The number of frames that arrived but were lost, in all queues.</summary>
    public ulong Missed() => (ulong)Device.Queues.Sum(static q => q.ReadMissed());

    public void Dispose()
    {
        foreach (TapPort kernel in Kernels)
        {
            kernel.Dispose();
        }
        Device.Dispose();
    }
}

/// <summary>Opens ports as their users have specified them.</summary>
internal static class PortOpener
{
    /// <summary>Opens all ports, or none.</summary>
    /// <param name="pools">The buffer pool of each worker.</param>
    /// <exception cref="IOException">A port cannot be opened; the message says which, why, and how to fix it.</exception>
    public static IReadOnlyList<OpenPort> Open(IReadOnlyList<PortSpec> specs, IReadOnlyList<PacketPool> pools)
    {
        List<OpenPort> open = [];
        try
        {
            foreach (PortSpec spec in specs)
            {
                open.Add(Open(spec, pools));
            }
            return open;
        }
        catch
        {
            open.ForEach(static p => p.Dispose());
            throw;
        }
    }

    private static OpenPort Open(PortSpec spec, IReadOnlyList<PacketPool> pools)
    {
        (OpenDevice device, string driver) = OpenWithFallback(spec, pools);
        try
        {
            return new OpenPort(
                spec, driver, device, spec.Tap is { } tap ? OpenTap(tap, spec, device.Queues[0].Mac, pools) : [], device.Note);
        }
        catch
        {
            device.Dispose();
            throw;
        }
    }

    private static (OpenDevice Device, string Driver) OpenWithFallback(PortSpec spec, IReadOnlyList<PacketPool> pools)
    {
        try
        {
            return (PortDrivers.Open(spec, pools), spec.Driver);
        }
        catch (Exception e) when (spec.Fallback is not null && e is IOException or NotSupportedException)
        {
            return (PortDrivers.AfPacket(spec.Fallback!, pools) with
            {
                Note = $"{spec.Driver}:{spec.Device} did not start, so its fallback is used: {e.Message}",
            }, "afpacket");
        }
    }

    private static IReadOnlyList<TapPort> OpenTap(string name, PortSpec spec, MacAddress mac, IReadOnlyList<PacketPool> pools)
    {
        IReadOnlyList<TapPort> queues = TapPort.OpenFor(name, mac, pools);
        try
        {
            int number = 0;
            foreach (LinkAddress address in spec.Interface.Addresses)
            {
                NetDevice.AddAddress(name, address.Address, address.PrefixBits, number);
                number += address.Address.IsV4 ? 1 : 0;
            }
            return queues;
        }
        catch
        {
            foreach (TapPort queue in queues)
            {
                queue.Dispose();
            }
            throw;
        }
    }
}
