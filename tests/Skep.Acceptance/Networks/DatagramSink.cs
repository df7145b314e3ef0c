using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Receives datagrams, to detect packets that arrive even though no response returns.</summary>
internal sealed class DatagramSink(NetworkStack network) : IDisposable
{
    public const int Port = 9000;

    private readonly Socket _socket = Bind(network);

    public async Task<string> FirstAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        byte[] buffer = new byte[256];
        return Encoding.ASCII.GetString(buffer, 0, await _socket.ReceiveAsync(buffer, timeout.Token));
    }

    public void Dispose() => _socket.Dispose();

    private static Socket Bind(NetworkStack network)
    {
        Socket socket = network.Open(IPAddress.IPv6Any, SocketType.Dgram);
        socket.DualMode = true;
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, Port));
        return socket;
    }
}
