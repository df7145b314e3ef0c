using System.Buffers.Binary;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Reads all IPv4 packets on the switch, apart from those of clients, and counts the ones in plain text.</summary>
internal sealed class Wiretap : IAsyncDisposable
{
    private const int EthernetBytes = 14, Udp = 17, TunnelPort = 4789, WireGuardPort = 4244;

    private readonly CancellationTokenSource _stopping = new();
    private readonly Socket _socket;
    private readonly Task _reading;
    private int _tunneled, _marked, _encrypted;

    /// <param name="markers">Texts in the traffic between nodes.</param>
    /// <param name="clientPorts">The ports that clients connect to, in plain text.</param>
    public Wiretap(Lan lan, IEnumerable<string> markers, params int[] clientPorts)
    {
        _socket = lan.Switch.OpenCapture();
        _socket.ReceiveBufferSize = 8 << 20;
        _reading = ReadAsync([.. markers.Select(System.Text.Encoding.ASCII.GetBytes)], clientPorts);
    }

    /// <summary>The packets of tunnels outside WireGuard, and the packets that have a marker.</summary>
    public (int Tunneled, int Marked) Plain => (Volatile.Read(ref _tunneled), Volatile.Read(ref _marked));

    public int Encrypted => Volatile.Read(ref _encrypted);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        _stopping.Dispose();
    }

    private async Task ReadAsync(byte[][] markers, int[] clientPorts)
    {
        byte[] frame = new byte[1 << 16];
        while (true)
        {
            int length = await _socket.ReceiveAsync(frame, _stopping.Token);
            if (length < EthernetBytes + 24 || frame[12..15] is not [0x08, 0x00, 0x45])
            {
                continue;
            }
            byte[] packet = frame[EthernetBytes..length];
            int source = BinaryPrimitives.ReadUInt16BigEndian(packet.AsSpan(20));
            int destination = BinaryPrimitives.ReadUInt16BigEndian(packet.AsSpan(22));
            bool isTunneled = packet[9] == Udp && destination == TunnelPort;
            if (isTunneled || !(clientPorts.Contains(source) || clientPorts.Contains(destination)))
            {
                _tunneled += isTunneled ? 1 : 0;
                _encrypted += packet[9] == Udp && destination == WireGuardPort ? 1 : 0;
                _marked += Array.Exists(markers, marker => packet.AsSpan().IndexOf(marker) >= 0) ? 1 : 0;
            }
        }
    }
}
