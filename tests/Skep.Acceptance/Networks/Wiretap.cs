using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>A packet on the switch. The ports mean something only for TCP and UDP.</summary>
internal sealed record TappedPacket(ProtocolType Protocol, IPEndPoint Source, IPEndPoint Destination)
{
    private const int TunnelPort = 4789, WireGuardPort = 4244;

    public bool IsOfTunnel => Protocol == ProtocolType.Udp && Destination.Port == TunnelPort;

    public bool IsOfWireGuard => Protocol == ProtocolType.Udp && Destination.Port == WireGuardPort;

    public override string ToString() => $"{Protocol} from {Source} to {Destination}";
}

/// <summary>Reads all IPv4 packets on the switch, and keeps the ones in plain text.</summary>
internal sealed class Wiretap : IAsyncDisposable
{
    private const int EthernetBytes = 14;

    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TappedPacket, bool> _hasMarker = [];
    private readonly Socket _socket;
    private readonly Task _reading;
    private int _encrypted;

    /// <param name="markers">Texts in the traffic between nodes.</param>
    public Wiretap(Lan lan, IEnumerable<string> markers)
    {
        _socket = lan.Switch.OpenCapture();
        _socket.ReceiveBufferSize = 8 << 20;
        _reading = ReadAsync([.. markers.Select(System.Text.Encoding.ASCII.GetBytes)]);
    }

    /// <summary>The packets of tunnels outside WireGuard, and the packets that have a marker.</summary>
    public IEnumerable<TappedPacket> Plain => _hasMarker.Keys;

    /// <summary>The packets that have a marker.</summary>
    public IEnumerable<TappedPacket> Marked => _hasMarker.Where(static entry => entry.Value).Select(static entry => entry.Key);

    public int Encrypted => Volatile.Read(ref _encrypted);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        _stopping.Dispose();
    }

    private static TappedPacket HeadersOf(ReadOnlySpan<byte> packet) => new(
        (ProtocolType)packet[9],
        new(new IPAddress(packet[12..16]), BinaryPrimitives.ReadUInt16BigEndian(packet[20..])),
        new(new IPAddress(packet[16..20]), BinaryPrimitives.ReadUInt16BigEndian(packet[22..])));

    private async Task ReadAsync(byte[][] markers)
    {
        byte[] frame = new byte[1 << 16];
        while (true)
        {
            int length = await _socket.ReceiveAsync(frame, _stopping.Token);
            if (length < EthernetBytes + 24 || frame[12..15] is not [0x08, 0x00, 0x45])
            {
                continue;
            }
            byte[] bytes = frame[EthernetBytes..length];
            TappedPacket packet = HeadersOf(bytes);
            _encrypted += packet.IsOfWireGuard ? 1 : 0;
            if (Array.Exists(markers, marker => bytes.AsSpan().IndexOf(marker) >= 0))
            {
                _hasMarker[packet] = true;
            }
            else if (packet.IsOfTunnel)
            {
                _hasMarker.TryAdd(packet, false);
            }
        }
    }
}
