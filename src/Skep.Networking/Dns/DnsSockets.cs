using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Skep.Networking.Model;

namespace Skep.Networking.Dns;

/// <summary>The server's sockets and their Linux options.</summary>
public sealed class DnsSockets : IDisposable
{
    private const int IPLevel = 0, FreeBind = 15;
    private const int SocketLevel = 1, ReusePort = 15, ForceSendBuffer = 32, ForceReceiveBuffer = 33, AttachReusePortFilter = 51,
        MemoryInfo = 55;

    private const int BufferBytes = 2 << 20, ReceiveTimeoutMs = 1_000;

    /// <summary>Binds all sockets or none. The address need not exist yet.</summary>
    public DnsSockets(IPEndPoint address)
    {
        try
        {
            // TCP comes first: its port is exclusive, so a second server fails before it can share the UDP port.
            Tcp = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            Set(Tcp, IPLevel, FreeBind, 1);
            Tcp.Bind(address);
            Tcp.Listen();
            Udp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            BindUdp(Udp);
            IsolatedUdp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            BindUdp(IsolatedUdp);
            Isolate([]);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Takes over the sockets that another process has bound.</summary>
    public DnsSockets(Socket tcp, Socket udp, Socket isolatedUdp) => (Tcp, Udp, IsolatedUdp) = (tcp, udp, isolatedUdp);

    public Socket Tcp { get; }

    public Socket Udp { get; }

    /// <summary>Shares the port of <see cref="Udp"/>, and receives from the sources given to <see cref="Isolate"/>.</summary>
    public Socket IsolatedUdp { get; }

    /// <summary>Whether an eighth of the receive buffer is in use, and how many datagrams the kernel has dropped.</summary>
    public static (bool IsCongested, uint Drops) QueueOf(Socket udp)
    {
        const int Used = 0, Size = 1, Drops = 8; // SK_MEMINFO_*
        Span<uint> info = stackalloc uint[Drops + 1];
        udp.GetRawSocketOption(SocketLevel, MemoryInfo, MemoryMarshal.AsBytes(info));
        return (info[Used] > info[Size] / 8, info[Drops]);
    }

    /// <summary>Attaches a classic BPF program that returns the index of a datagram's socket, in the order of binding.</summary>
    public void Isolate(IReadOnlyCollection<uint> sources)
    {
        Instruction[] program =
            [Bpf.Load(Bpf.SourceOfIPv4), .. sources.SelectMany(static source => Bpf.IfEqual(source, Bpf.Return(1))), Bpf.Return(0)];
        using var pinned = new PinnedGCHandle<Instruction[]>(program);
        var header = new ProgramHeader((ushort)program.Length, Marshal.UnsafeAddrOfPinnedArrayElement(program, 0));
        Udp.SetRawSocketOption(SocketLevel, AttachReusePortFilter, MemoryMarshal.AsBytes(new ReadOnlySpan<ProgramHeader>(in header)));
    }

    public void Dispose()
    {
        IsolatedUdp?.Dispose();
        Udp?.Dispose();
        Tcp?.Dispose();
    }

    private static void Set(Socket socket, int level, int option, int value) =>
        socket.SetRawSocketOption(level, option, BitConverter.GetBytes(value));

    private void BindUdp(Socket udp)
    {
        // Responses to a container that has disappeared stay in the send buffer while ARP fails. They must not block the others.
        udp.SendTimeout = 1;

        // A server that hands its sockets over must stop reading without closing them.
        udp.ReceiveTimeout = ReceiveTimeoutMs;
        Set(udp, IPLevel, FreeBind, 1);
        Set(udp, SocketLevel, ReusePort, 1);
        try
        {
            Set(udp, SocketLevel, ForceReceiveBuffer, BufferBytes);
            Set(udp, SocketLevel, ForceSendBuffer, BufferBytes);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
        {
            // Without CAP_NET_ADMIN, net.core.rmem_max and wmem_max limit the sizes.
            udp.ReceiveBufferSize = udp.SendBufferSize = BufferBytes;
        }

        udp.Bind(Tcp.LocalEndPoint!);
    }

    // struct sock_fprog
    private readonly record struct ProgramHeader(ushort Length, nint Instructions);
}
