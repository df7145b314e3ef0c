using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Skep.Linux.SocketMessages;

namespace Skep.Linux;

/// <summary>
/// Lets a UDP socket on the wildcard address respond from the address that a request was sent to (IP_PKTINFO in ip(7), IPV6_PKTINFO in
/// RFC 3542). Clients ignore a response from any other.
/// </summary>
public static unsafe class PacketInfo
{
    private static readonly Layout OfIPv4 = new(Level: 0, Type: 8, Bytes: 12, AddressAt: 4, AddressBytes: 4);
    private static readonly Layout OfIPv6 = new(Level: 41, Type: 50, Bytes: 20, AddressAt: 0, AddressBytes: 16);

    /// <summary>Enables it on a socket, and returns a buffer for its local addresses.</summary>
    public static byte[] Enable(Socket socket)
    {
        SocketOptionLevel level = socket.AddressFamily == AddressFamily.InterNetwork ? SocketOptionLevel.IP : SocketOptionLevel.IPv6;
        socket.SetSocketOption(level, SocketOptionName.PacketInformation, true);
        return new byte[LayoutOf(socket).AddressBytes];
    }

    /// <summary>Receives a datagram with its sender and its local address. Returns its length, or null if there is none yet.</summary>
    /// <exception cref="SocketException">The socket has failed.</exception>
    public static int? TryReceive(Socket socket, Span<byte> datagram, SocketAddress sender, Span<byte> localAddress)
    {
        Control control = default;
        fixed (byte* start = datagram, address = sender.Buffer.Span)
        {
            var vector = new Vector(start, (nuint)datagram.Length);
            var message = new Message { Address = address, AddressLength = (uint)sender.Size, Vectors = &vector, VectorCount = 1 };
            message.Control = &control;
            message.ControlLength = (nuint)sizeof(Control);
            nint count = ReceiveMessage(socket.SafeHandle, &message, DoNotWait);
            if (count < 0)
            {
                return Marshal.GetLastPInvokeError() is Libc.EAGAIN or Libc.EINTR ? null : throw new SocketException();
            }
            LayoutOf(socket).AddressIn(&control).CopyTo(localAddress);
            return (int)count;
        }
    }

    /// <summary>Sends a datagram from a local address. Returns false if that is impossible, or if it would have to wait.</summary>
    public static bool TrySend(Socket socket, ReadOnlySpan<byte> datagram, SocketAddress receiver, ReadOnlySpan<byte> localAddress)
    {
        Layout layout = LayoutOf(socket);
        var control = new Control { Length = (nuint)(Control.HeaderBytes + layout.Bytes), Level = layout.Level, Type = layout.Type };
        localAddress.CopyTo(layout.AddressIn(&control));
        fixed (byte* start = datagram, address = receiver.Buffer.Span)
        {
            var vector = new Vector(start, (nuint)datagram.Length);
            var message = new Message { Address = address, AddressLength = (uint)receiver.Size, Vectors = &vector, VectorCount = 1 };
            message.Control = &control;
            message.ControlLength = control.Length;
            return SendMessage(socket.SafeHandle, &message, DoNotWait) >= 0;
        }
    }

    private static Layout LayoutOf(Socket socket) => socket.AddressFamily == AddressFamily.InterNetwork ? OfIPv4 : OfIPv6;

    // struct in_pktinfo or in6_pktinfo. The index of the link stays 0, so that routing chooses it.
    private sealed record Layout(int Level, int Type, int Bytes, int AddressAt, int AddressBytes)
    {
        public Span<byte> AddressIn(Control* control) => new((byte*)control->Data + AddressAt, AddressBytes);
    }
}
