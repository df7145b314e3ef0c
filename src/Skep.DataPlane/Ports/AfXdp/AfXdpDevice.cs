using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>
/// A network device with Skep's XDP program, which redirects frames from some of its queues to AF_XDP sockets. Each queue has an <see
/// cref="AfXdpPort"/> for a separate worker; the device distributes frames to its queues.
/// </summary>
public sealed class AfXdpDevice : IDisposable
{
    private readonly XdpSetup _setup;
    private readonly XdpProgram? _program;

    /// <summary>Attaches the program. This needs root, or the capabilities CAP_NET_RAW, CAP_NET_ADMIN and CAP_BPF.</summary>
    /// <param name="device">The device's name in the network namespace of the calling thread.</param>
    /// <param name="pools">The buffer pools, one for each queue, beginning with the queue in the options.</param>
    /// <param name="options">The settings.</param>
    /// <exception cref="ArgumentException">An option or a pool is invalid; the message says what is possible.</exception>
    /// <exception cref="IOException">The device cannot be opened; the message says what failed, and what is needed.</exception>
    public AfXdpDevice(string device, IReadOnlyList<PacketPool> pools, AfXdpOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(pools.Count, nameof(pools));
        (Name, Pools, Options) = (device, [.. pools], options ?? new AfXdpOptions());
        foreach (PacketPool pool in pools)
        {
            Options.Check(pool);
        }
        _setup = new XdpSetup(device, Options, pools.Count);
        try
        {
            _program = new XdpProgram(device, _setup.Index, Options.Queue + pools.Count, Options.Generic);
            _setup.Attached(_program.IsGeneric, pools[0]);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Name { get; }

    /// <summary>Its Ethernet address.</summary>
    public MacAddress Mac => _setup.Mac;

    /// <summary>The maximum size of an IP packet, in bytes.</summary>
    public int MtuBytes => _setup.MtuBytes;

    /// <summary>Records for the user, one sentence each: what was disabled, or done in another way than requested.</summary>
    public IReadOnlyList<string> Notes => _setup.Notes;

    /// <summary>The buffer pool of each queue.</summary>
    internal IReadOnlyList<PacketPool> Pools { get; }

    internal AfXdpOptions Options { get; }

    internal bool HandsOverPartialChecksums => _setup.HandsOverPartialChecksums;

    /// <summary>Binds a socket to one of the queues, and redirects the queue's frames to it.</summary>
    internal void Lead(int queue, XdpSocket socket)
    {
        int number = Options.Queue + queue;
        _setup.Bind(socket, number);
        _program!.Route(number, socket.Descriptor);
    }

    /// <summary>Detaches the program from the device.</summary>
    public void Dispose()
    {
        _program?.Dispose();
        _setup.Dispose();
    }
}
