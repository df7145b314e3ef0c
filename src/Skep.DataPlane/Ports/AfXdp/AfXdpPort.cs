using Skep.DataPlane.Buffers;
using Skep.DataPlane.Native;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>
/// A port for one queue of a network device, using AF_XDP: the kernel writes received frames directly into the pool's buffers, and reads
/// frames to send from there. The kernel's network stack does not see frames from this queue, and receives all frames from other queues.
/// </summary>
/// <remarks>
/// With devices in memory (veth, tap), the checksums of TCP and UDP may be incomplete, and are completed here. The kernel splits large
/// frames before it passes them on, and does not tell which checksums are incomplete. If the sending side leaves VLAN tags to the hardware,
/// they are lost; disable that there: ethtool -K … txvlan off.
/// </remarks>
public sealed class AfXdpPort : IPort
{
    private readonly PacketPool _pool;
    private readonly XdpSocket _socket;
    private readonly AfXdpDevice _device;
    private readonly bool _ownsDevice;
    private readonly int[] _descriptors;
    private readonly bool[] _kernels;
    private readonly bool _completes;
    private readonly int _receiveFrames;
    private int _filled;
    private bool _kickAgain;

    /// <summary>
    /// Opens one queue of a device that no other port uses. This needs root, or the capabilities CAP_NET_RAW, CAP_NET_ADMIN and CAP_BPF.
    /// </summary>
    /// <param name="device">The device's name in the network namespace of the calling thread.</param>
    /// <param name="pool">
    /// The pool for all frames, including those to send, with buffers of 2,048 or 4,096 bytes. Dispose it after the port.
    /// </param>
    /// <param name="options">The settings.</param>
    /// <exception cref="ArgumentException">An option or the pool is invalid; the message says what is possible.</exception>
    /// <exception cref="IOException">The device cannot be opened; the message says what failed, and what is needed.</exception>
    public AfXdpPort(string device, PacketPool pool, AfXdpOptions? options = null)
        : this(new AfXdpDevice(device, [pool], options), 0, ownsDevice: true)
    {
    }

    /// <summary>Creates the port for one of a device's queues. Dispose it before the device.</summary>
    /// <param name="queue">The index of the queue among those that the device was opened with.</param>
    /// <exception cref="ArgumentOutOfRangeException">The device was opened with fewer queues.</exception>
    /// <exception cref="IOException">The queue cannot be opened; the message says what failed, and what is needed.</exception>
    public AfXdpPort(AfXdpDevice device, int queue)
        : this(device, queue, ownsDevice: false)
    {
    }

    private AfXdpPort(AfXdpDevice device, int queue, bool ownsDevice)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)queue, (uint)device.Pools.Count, nameof(queue));
        (_device, _ownsDevice, _pool, _receiveFrames) = (device, ownsDevice, device.Pools[queue], device.Options.ReceiveFrames);
        _kernels = new bool[_pool.Buffers];
        try
        {
            _socket = new XdpSocket();
            _socket.Map(_pool, device.Options.ReceiveFrames, device.Options.SendFrames);
            Fill();
            _completes = device.HandsOverPartialChecksums;
            _descriptors = [_socket.Descriptor];
            device.Lead(queue, _socket);
            IsZeroCopy = _socket.IsZeroCopy();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Name => _device.Name;

    public MacAddress Mac => _device.Mac;

    public int MtuBytes => _device.MtuBytes;

    public int WaitDescriptor => _socket.Descriptor;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    /// <summary>Whether the device itself reads and writes the pool's buffers.</summary>
    public bool IsZeroCopy { get; }

    /// <summary>Records for the user, one sentence each: what was disabled, or done in another way than requested.</summary>
    public IReadOnlyList<string> Notes => _device.Notes;

    /// <summary>Returns the number of lost frames. This is a system call, so do not use it for each burst.</summary>
    public XdpLosses ReadLosses() => _socket.ReadLosses();

    public long ReadMissed() => ReadLosses().Missed;

    public int Receive(Span<Packet> burst)
    {
        Complete();
        int count = Math.Min(burst.Length, _socket.Rx.Ready());
        for (int i = 0; i < count; i++)
        {
            XdpDescriptor frame = _socket.Rx.Descriptor(i);
            Packet packet = _pool.At(Offset(frame.Address), (int)frame.Length);
            _kernels[packet.Buffer] = false;
            if (_completes && PartialChecksum.TryComplete(packet.Bytes))
            {
                Counters.ChecksumsCompleted++;
            }
            burst[i] = packet;
        }
        if (count > 0)
        {
            _socket.Rx.Advance(count);
            _filled -= count;
        }
        Fill();
        if (_socket.Fill.WantsWakeup)
        {
            Poller.Wait(_descriptors, 0);
        }
        if (_kickAgain)
        {
            _kickAgain = !_socket.Kick();
        }
        Counters.Received += count;
        return count;
    }

    public int Send(ReadOnlySpan<Packet> burst)
    {
        Complete();
        int count = Math.Min(burst.Length, _socket.Tx.Ready());
        for (int i = 0; i < count; i++)
        {
            _socket.Tx.Descriptor(i) = new XdpDescriptor { Address = _pool.OffsetOf(burst[i]), Length = (uint)burst[i].Length };
            _kernels[burst[i].Buffer] = true;
        }
        if (count > 0)
        {
            _socket.Tx.Advance(count);
        }
        // If the device is down or its queue is full, the frames stay in the ring and are sent after the next kick.
        _kickAgain = _socket.Tx.WantsWakeup && !_socket.Kick();
        Counters.Sent += count;
        return count;
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    // Returns the buffers of sent frames to the pool.
    private void Complete()
    {
        int count = _socket.Completion.Ready();
        for (int i = 0; i < count; i++)
        {
            Packet sent = _pool.At(Offset(_socket.Completion.Address(i)), 0);
            _kernels[sent.Buffer] = false;
            _pool.Return(sent);
        }
        if (count > 0)
        {
            _socket.Completion.Advance(count);
        }
    }

    // Gives the kernel only the agreed number of buffers, so that one port cannot empty a shared pool.
    private void Fill()
    {
        int count = 0;
        for (int room = Math.Min(_socket.Fill.Ready(), _receiveFrames - _filled); count < room
            && _pool.TryRent(0, out Packet packet); count++)
        {
            _kernels[packet.Buffer] = true;
            _socket.Fill.Address(count) = _pool.OffsetOf(packet);
        }
        if (count > 0)
        {
            _socket.Fill.Advance(count);
            _filled += count;
        }
    }

    private nuint Offset(ulong address)
    {
        const int offsetShift = 48;
        return _socket.IsUnaligned ? (nuint)((address & ((1UL << offsetShift) - 1)) + (address >> offsetShift)) : (nuint)address;
    }

    /// <summary>
    /// Closes the socket. If the port has opened the device, it detaches the program first. The kernel's buffers return to the pool.
    /// </summary>
    public void Dispose()
    {
        if (_ownsDevice)
        {
            _device.Dispose();
        }
        // Null if opening has failed before it was created.
        _socket?.Dispose();
        for (int buffer = 0; buffer < _kernels.Length; buffer++)
        {
            // With zero copy, the device may still write to its buffers for a moment, so these are not reused.
            if (_kernels[buffer] && !IsZeroCopy)
            {
                _pool.Return(_pool.At((nuint)buffer * (nuint)_pool.StrideBytes, 0));
            }
            _kernels[buffer] = false;
        }
    }
}
