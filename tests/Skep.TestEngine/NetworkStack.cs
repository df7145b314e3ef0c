using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.TestEngine;

/// <summary>The network namespace of a machine or a container, in which this process can open sockets.</summary>
/// <param name="path">The namespace's file, such as /proc/PID/ns/net.</param>
public sealed class NetworkStack(string path)
{
    private const int NewNetwork = 0x4000_0000, Inet = 2, Inet6 = 10, Stream = 1, Datagram = 2, CloseOnExec = 0x8_0000;
    private const int Packet = 17, Raw = 3;
    private const short AllProtocols = 3;

    /// <summary>Creates a TCP or UDP socket of the address's family.</summary>
    public Socket Open(IPAddress address, SocketType type) =>
        Open(address.AddressFamily == AddressFamily.InterNetworkV6 ? Inet6 : Inet, type == SocketType.Stream ? Stream : Datagram, 0);

    /// <summary>Creates a socket that receives the frames of all links.</summary>
    public Socket OpenCapture() => Open(Packet, Raw, (ushort)IPAddress.HostToNetworkOrder(AllProtocols));

    private Socket Open(int family, int type, int protocol)
    {
        using SafeFileHandle space = File.OpenHandle(path);
        int descriptor = -1, error = 0;

        // The thread stays in the namespace, so it does nothing else.
        var thread = new Thread(() =>
        {
            if (SetNamespace((int)space.DangerousGetHandle(), NewNetwork) == 0)
            {
                descriptor = CreateSocket(family, type | CloseOnExec, protocol);
            }

            error = Marshal.GetLastPInvokeError();
        });
        thread.Start();
        thread.Join();
        return descriptor >= 0 ? new Socket(new SafeSocketHandle(descriptor, ownsHandle: true)) : throw new Win32Exception(error);
    }

    /// <summary>Creates a socket that is bound, and listens if it is TCP.</summary>
    public Socket Listen(IPEndPoint address, SocketType type = SocketType.Stream)
    {
        Socket socket = Open(address.Address, type);
        try
        {
            socket.Bind(address);
            if (type == SocketType.Stream)
            {
                socket.Listen();
            }

            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async Task<Socket> ConnectAsync(IPEndPoint target, SocketType type, CancellationToken ct)
    {
        Socket socket = Open(target.Address, type);
        try
        {
            await socket.ConnectAsync(target, ct);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>An HTTP client for URLs with an IP address.</summary>
    public HttpClient CreateHttpClient() => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (context, ct) => new NetworkStream(
            await ConnectAsync(new(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port), SocketType.Stream, ct),
            ownsSocket: true),
    });

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static extern int SetNamespace(int descriptor, int type);

    [DllImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static extern int CreateSocket(int family, int type, int protocol);
}
