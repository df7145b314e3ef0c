using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// A port for one queue of a DPDK device. Frames stay in their mbufs on the way from one device to the next. There is no descriptor to wait
/// for, so a worker must poll. Checksums that a local sender has left to the hardware (veth with <c>net_af_packet</c>) are not completed
/// here; use an <see cref="AfPacket.AfPacketPort"/> for these devices.
/// </summary>
public sealed unsafe class DpdkPort : IPort
{
    private const int MaxBurst = 256;
    private const int DrainBursts = 256;

    // Bursts of these drivers make no system calls, take no locks, and end within microseconds.
    private static readonly string[] ShortBursts = ["net_null", "net_ring"];

    // This driver creates its frames itself, in new mbufs. Other drivers may return chained mbufs, or frames whose tag was removed, even if
    // that was not requested.
    private const string MakesPlainFrames = "net_null";
    private readonly MbufPool _pool;
    private readonly int _queue;
    private readonly bool _isShort;
    private readonly bool _isPlain;
    private readonly bool _ownsDevice;
    private readonly EthBurst _receive, _send;
    private bool _entered;
    private bool _disposed;

    /// <summary>Opens a device with one queue in each direction; the port closes it.</summary>
    /// <param name="device">See <see cref="DpdkDevice"/>; this constructor throws the same exceptions.</param>
    /// <param name="pool">The pool for received frames. All frames to send must also come from a pool of mbufs.</param>
    /// <param name="descriptors">The maximum number of waiting frames in each direction.</param>
    public DpdkPort(string device, MbufPool pool, int descriptors = 1024)
        : this(new DpdkDevice(device, [pool], descriptors))
    {
        _ownsDevice = true;
    }

    /// <summary>Creates the port for one of a device's queues. Dispose it before the device.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The device has no such queue.</exception>
    public DpdkPort(DpdkDevice device, int queue = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)queue, (uint)device.Pools.Count, nameof(queue));
        (Device, _queue, _pool) = (device, queue, device.Pools[queue]);
        (_receive, _send) = (EthBurst.ForReceiving(device.Port), EthBurst.ForSending(device.Port));
        _isShort = ShortBursts.Contains(device.Driver);
        _isPlain = device.Driver == MakesPlainFrames;
        Name = device.Pools.Count == 1 ? device.Name : $"{device.Name}/{queue}";
    }

    /// <summary>The device, with its link and its statistics.</summary>
    public DpdkDevice Device { get; }

    public string Name { get; }

    public MacAddress Mac => Device.Mac;

    public int MtuBytes => Device.MtuBytes;

    public int WaitDescriptor => -1;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    /// <remarks>The device counts for all queues together, so only the port of the first queue returns the number.</remarks>
    public long ReadMissed() => _queue == 0 && Device.IsOpen ? Device.Statistics.Missed + Device.Statistics.NoBuffers : 0;

    public int Receive(Span<Packet> burst)
    {
        RequireOpen();
        // A packet is a pointer to its mbuf, so the driver writes directly into the burst.
        fixed (Packet* packets = burst)
        {
            int asked = Math.Min(burst.Length, MaxBurst);
            int got = _isShort ? _receive.CallShort(_queue, packets, asked) : _receive.Call(_queue, packets, asked);
            int count = _isPlain ? got : Mbuf.CountUsual(packets, got);
            if (count < got)
            {
                count = Sort(packets, count, got);
            }
            Counters.Received += count;
            return count;
        }
    }

    public int Send(ReadOnlySpan<Packet> burst)
    {
        RequireOpen();
        if (burst.IsEmpty)
        {
            return 0;
        }
        MbufPool.RequireMbuf(burst[0]);
        fixed (Packet* packets = burst)
        {
            int count = Math.Min(burst.Length, MaxBurst);
            int sent = _isShort ? _send.CallShort(_queue, packets, count) : _send.Call(_queue, packets, count);
            Counters.Sent += sent;
            return sent;
        }
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    // Handles the rest of a burst that contains unusual frames. Frames that are not in a single buffer, or leave no space for a reply, are
    // lost.
    private int Sort(Packet* packets, int count, int got)
    {
        for (int i = count; i < got; i++)
        {
            BufferHeader* mbuf = packets[i].Header;
            if ((mbuf->Flags & Mbuf.TagTakenOff) != 0)
            {
                // Without its tag, the frame would seem to belong to another network.
                Counters.OffloadRefused++;
                Pools.FreeBulk(&mbuf, 1);
            }
            else if (Mbuf.IsWhole(mbuf))
            {
                packets[count++] = packets[i];
            }
            else
            {
                Counters.TooLong++;
                Pools.FreeBulk(&mbuf, 1);
            }
        }
        return count;
    }

    private void RequireOpen()
    {
        if (!_entered || !Device.IsOpen)
        {
            Enter();
        }
    }

    // Registers the thread with DPDK. Otherwise the drivers would use the pool's shared store for every mbuf.
    private void Enter()
    {
        ObjectDisposedException.ThrowIf(!Device.IsOpen || _disposed, this);
        _ = DpdkThread.Lcore;
        _entered = true;
    }

    /// <summary>
    /// Returns the waiting frames to the pool, and closes the device if the port has opened it. Its worker must have stopped.
    /// </summary>
    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }
        if (Device.IsOpen)
        {
            // A software ring is freed with its mbufs, which the pool would never get back. The loop is limited, in case frames continue to
            // arrive.
            var burst = new Packet[MaxBurst];
            for (int i = 0, count; i < DrainBursts && (count = Receive(burst)) > 0; i++)
            {
                Return(burst.AsSpan(0, count));
            }
        }
        (_disposed, _entered) = (true, false);
        if (_ownsDevice)
        {
            Device.Dispose();
        }
    }
}
