using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Native;
using Skep.DataPlane.Packets;
using Skep.Linux;

namespace Skep.DataPlane.Ports.Tap;

/// <summary>
/// A virtual network device that connects this process with the kernel: the kernel receives the frames that are sent here, and vice versa.
/// The kernel completes checksums and splits large frames first. Disposing the port removes the device.
/// </summary>
public sealed unsafe class TapPort : IPort
{
    private const int ReadWriteNonBlockingCloseOnExec = 0x2 | 0x800 | 0x80000;
    private const nuint SetInterface = 0x400454CA;
    private const ushort TapWithoutHeader = 0x2 | 0x1000, ManyQueues = 0x100;
    private readonly PacketPool _pool;
    private int _fd;

    /// <summary>
    /// Creates the device in the network namespace of the calling thread, and sets it up. This needs root, or CAP_NET_ADMIN.
    /// </summary>
    /// <param name="name">The name of the device.</param>
    /// <param name="mac">Its address, which must be the same as that of the port it belongs to, so that replies arrive.</param>
    /// <param name="pool">The pool for received frames.</param>
    /// <exception cref="IOException">The device cannot be created; the message says what failed.</exception>
    public TapPort(string name, MacAddress mac, PacketPool pool)
        : this(name, mac, pool, TapWithoutHeader)
    {
        try
        {
            Configure();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private TapPort(string name, MacAddress mac, PacketPool pool, ushort flags)
    {
        (Name, Mac, _pool) = (name, mac, pool);
        _fd = Libc.Open("/dev/net/tun", ReadWriteNonBlockingCloseOnExec);
        if (_fd < 0)
        {
            throw Libc.Failed("/dev/net/tun cannot be opened (this needs root and the kernel's module tun)");
        }
        try
        {
            byte* request = stackalloc byte[NetDevice.RequestBytes];
            var bytes = new Span<byte>(request, NetDevice.RequestBytes);
            NetDevice.WriteName(bytes, name);
            BinaryPrimitives.WriteUInt16LittleEndian(bytes[NetDevice.NameBytes..], flags);
            if (Libc.IoCtl(_fd, SetInterface, request) < 0)
            {
                throw Libc.Failed($"the device '{name}' cannot be created");
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Creates the device with a queue for each worker. Disposing the last port removes it.</summary>
    /// <param name="name">The name of the device.</param>
    /// <param name="mac">Its address.</param>
    /// <param name="pools">The buffer pool of each worker.</param>
    /// <returns>A port for each worker.</returns>
    /// <exception cref="IOException">The device cannot be created; the message says what failed.</exception>
    public static IReadOnlyList<TapPort> OpenFor(string name, MacAddress mac, IReadOnlyList<PacketPool> pools)
    {
        ushort flags = (ushort)(TapWithoutHeader | (pools.Count > 1 ? ManyQueues : 0));
        List<TapPort> queues = [];
        try
        {
            foreach (PacketPool pool in pools)
            {
                queues.Add(new TapPort(name, mac, pool, flags));
            }
            queues[0].Configure();
            return queues;
        }
        catch
        {
            queues.ForEach(static q => q.Dispose());
            throw;
        }
    }

    public string Name { get; }

    public MacAddress Mac { get; }

    public int WaitDescriptor => _fd;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    public int Receive(Span<Packet> burst)
    {
        int count = 0;
        while (count < burst.Length && _pool.TryRent(_pool.BufferBytes, out Packet packet))
        {
            nint length;
            fixed (byte* bytes = packet.Bytes)
            {
                length = Libc.Read(_fd, bytes, (nuint)packet.Length);
            }
            if (length <= 0)
            {
                _pool.Return(packet);
                break;
            }
            packet.SetLength((int)length);
            burst[count++] = packet;
        }
        Counters.Received += count;
        return count;
    }

    public int Send(ReadOnlySpan<Packet> burst)
    {
        int count = 0;
        for (; count < burst.Length; count++)
        {
            fixed (byte* bytes = burst[count].Bytes)
            {
                if (Libc.Write(_fd, bytes, (nuint)burst[count].Length) < 0
                    && Marshal.GetLastPInvokeError() is Libc.EAGAIN or Libc.ENOBUFS)
                {
                    break;
                }
            }
            _pool.Return(burst[count]);
        }
        Counters.Sent += count;
        return count;
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    private void Configure()
    {
        using var socket = new KernelSocket(KernelSocket.Internet);
        Udev.WaitFor(NetDevice.Index(socket.Descriptor, Name));
        NetDevice.SetMac(socket.Descriptor, Name, Mac);
        NetDevice.BringUp(socket.Descriptor, Name);
    }

    public void Dispose()
    {
        if (_fd >= 0)
        {
            _ = Libc.Close(_fd);
            _fd = -1;
        }
    }
}
