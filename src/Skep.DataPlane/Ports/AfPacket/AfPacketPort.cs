using System.Buffers.Binary;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports.AfPacket;

/// <summary>
/// A port for any network device of Linux, using memory-mapped packet rings. When it receives frames whose sender has left the checksum or
/// the segmentation to the hardware, it completes the checksum and splits large frames; the counters show how many. The kernel receives the
/// same packets. So the device should have no address of its own there; assign the address to a <see cref="Tap.TapPort"/> instead.
/// </summary>
public sealed unsafe class AfPacketPort : IPort
{
    private const int VlanTagBytes = 4;
    private readonly PacketPool _pool;
    private readonly PacketSocket _socket;
    private LargeFrame _large;
    private int _receiveAt;
    private int _sendAt;
    private bool _kickAgain;

    /// <summary>Opens a device. This needs root, or the capability CAP_NET_RAW.</summary>
    /// <param name="device">The device's name in the network namespace of the calling thread.</param>
    /// <param name="pool">The pool for received frames.</param>
    /// <param name="receiveFrames">The maximum number of waiting frames, 68 KiB each.</param>
    /// <param name="sendFrames">The maximum number of frames being sent.</param>
    /// <exception cref="IOException">The device cannot be opened; the message says what failed, and what is needed.</exception>
    public AfPacketPort(string device, PacketPool pool, int receiveFrames = 256, int sendFrames = 512)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(receiveFrames, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(sendFrames, 1);
        (Name, _pool) = (device, pool);
        _socket = new PacketSocket(device, receiveFrames, sendFrames, pool.BufferBytes);
    }

    /// <summary>
    /// Opens a device for several workers. The kernel distributes received frames to them; all frames of a connection go to the same
    /// worker.
    /// </summary>
    /// <param name="device">The device's name in the network namespace of the calling thread.</param>
    /// <param name="pools">The buffer pool of each worker.</param>
    /// <returns>A port for each worker.</returns>
    /// <exception cref="IOException">The device cannot be opened; the message says what failed, and what is needed.</exception>
    public static IReadOnlyList<AfPacketPort> OpenFor(string device, IReadOnlyList<PacketPool> pools)
    {
        List<AfPacketPort> ports = [];
        try
        {
            int? group = null;
            foreach (PacketPool pool in pools)
            {
                ports.Add(new AfPacketPort(device, pool));
                if (pools.Count > 1)
                {
                    group = ports[^1]._socket.Share(group);
                }
            }
            return ports;
        }
        catch
        {
            ports.ForEach(static p => p.Dispose());
            throw;
        }
    }

    public string Name { get; }

    public MacAddress Mac => _socket.Mac;

    public int MtuBytes => _socket.MtuBytes;

    public int WaitDescriptor => _socket.Descriptor;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    public long ReadMissed() => _socket.ReadMissed();

    public int Receive(Span<Packet> burst)
    {
        int count = 0;
        while (count < burst.Length)
        {
            byte* slot = _socket.ReceiveFrame(_receiveAt);
            uint status = Volatile.Read(ref *(uint*)slot);
            if ((status & PacketSocket.StatusUser) == 0 || _pool.IsEmpty)
            {
                break;
            }
            if (TryRead(slot, status, out Packet packet))
            {
                burst[count++] = packet;
            }
            if (!_large.IsOpen)
            {
                Volatile.Write(ref *(uint*)slot, PacketSocket.StatusKernel);
                _receiveAt = (_receiveAt + 1) % _socket.ReceiveFrames;
            }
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
        int count = 0;
        for (; count < burst.Length; count++)
        {
            byte* slot = _socket.SendFrame(_sendAt);
            uint status = Volatile.Read(ref *(uint*)slot);
            if ((status & (PacketSocket.StatusSendRequest | PacketSocket.StatusSending)) != 0)
            {
                break;
            }
            ReadOnlySpan<byte> frame = burst[count].Bytes;
            byte* data = slot + PacketSocket.FrameHeaderBytes;
            new Span<byte>(data, OffloadHeader.SizeBytes).Clear();
            frame.CopyTo(new Span<byte>(data + OffloadHeader.SizeBytes, frame.Length));
            *(uint*)(slot + 4) = (uint)(OffloadHeader.SizeBytes + frame.Length);
            Volatile.Write(ref *(uint*)slot, PacketSocket.StatusSendRequest);
            _sendAt = (_sendAt + 1) % _socket.SendFrames;
            _pool.Return(burst[count]);
        }
        // If the device is down or its queue is full, the frames stay in the ring and are sent after the next kick.
        _kickAgain = !_socket.Kick();
        Counters.Sent += count;
        return count;
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    // Returns false if the frame was lost or gives no packet now. A large frame stays open until all its segments have been returned.
    private bool TryRead(byte* slot, uint status, out Packet packet)
    {
        packet = default;
        int whole = *(int*)(slot + 4), there = *(int*)(slot + 8);
        byte* start = slot + *(ushort*)(slot + 12);
        var frame = new ReadOnlySpan<byte>(start, there);
        var offload = OffloadHeader.Read(new ReadOnlySpan<byte>(start - OffloadHeader.SizeBytes, OffloadHeader.SizeBytes));
        int tagBytes = (status & PacketSocket.StatusVlan) != 0 ? VlanTagBytes : 0;
        if (there < whole || (!offload.IsLarge && there + tagBytes > _pool.BufferBytes))
        {
            Counters.TooLong++;
            return false;
        }
        if (offload.IsLarge)
        {
            if (!_large.IsOpen)
            {
                if (!_large.TryBegin(frame, offload, _pool.BufferBytes - tagBytes))
                {
                    Counters.OffloadRefused++;
                    return false;
                }
                Counters.Segmented++;
            }
            if (!_large.TryNext(frame, _pool, out packet))
            {
                return false;
            }
        }
        else if (!_pool.TryCopy(frame, out packet))
        {
            return false;
        }
        else if ((offload.Flags & OffloadHeader.NeedsChecksum) != 0)
        {
            if (!ChecksumCompletion.TryComplete(packet.Bytes, offload))
            {
                Counters.OffloadRefused++;
                _pool.Return(packet);
                return false;
            }
            Counters.ChecksumsCompleted++;
        }
        if (tagBytes != 0)
        {
            InsertTag(packet, (status & PacketSocket.StatusVlanType) != 0 ? *(ushort*)(slot + 26) : EtherType.Vlan, *(ushort*)(slot + 24));
        }
        return true;
    }

    // The kernel removes the outer tag from every frame and stores it separately.
    private static void InsertTag(Packet packet, ushort type, ushort tag)
    {
        const int addresses = 2 * MacAddress.SizeBytes;
        int length = packet.Length;
        packet.SetLength(length + VlanTagBytes);
        Span<byte> frame = packet.Bytes;
        frame[addresses..length].CopyTo(frame[(addresses + VlanTagBytes)..]);
        BinaryPrimitives.WriteUInt16BigEndian(frame[addresses..], type);
        BinaryPrimitives.WriteUInt16BigEndian(frame[(addresses + 2)..], tag);
    }

    public void Dispose() => _socket.Dispose();
}
