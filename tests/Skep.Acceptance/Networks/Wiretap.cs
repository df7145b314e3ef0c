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

/// <summary>Reads all IP packets on the switch, and keeps the ones in plain text.</summary>
internal sealed class Wiretap : IAsyncDisposable
{
    private const int EthernetBytes = 14, IPv4Bytes = 20, IPv6Bytes = 40, PortsBytes = 4, DiscardPort = 9;

    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TappedPacket, bool> _hasMarker = [];
    private readonly Socket _socket;
    private readonly Task _reading;
    private readonly LanMachine? _sender;
    private volatile bool _hasSeenOtherTraffic;
    private int _encrypted;

    /// <param name="markers">Texts in the traffic between nodes.</param>
    /// <param name="sender">The only machine whose packets count; null for all.</param>
    public Wiretap(Lan lan, IEnumerable<string> markers, LanMachine? sender = null)
    {
        _sender = sender;
        _socket = lan.Switch.OpenCapture();
        _socket.ReceiveBufferSize = 8 << 20;
        _reading = ReadAsync([.. markers.Select(System.Text.Encoding.ASCII.GetBytes)]);
    }

    /// <summary>The packets of tunnels outside WireGuard, and the packets that have a marker.</summary>
    public IEnumerable<TappedPacket> Plain => _hasMarker.Keys;

    /// <summary>The packets that have a marker.</summary>
    public IEnumerable<TappedPacket> Marked => _hasMarker.Where(static entry => entry.Value).Select(static entry => entry.Key);

    public int Encrypted => Volatile.Read(ref _encrypted);

    /// <summary>Waits for a new datagram of the sender. The wiretap has then read its earlier packets, too.</summary>
    public async Task SeesOtherTrafficAsync(IPAddress to)
    {
        using Socket socket = _sender!.Network.Open(to, SocketType.Dgram);
        await socket.SendToAsync(new byte[1], new IPEndPoint(to, DiscardPort));
        await Wait.Until($"other traffic leaves {_sender.Name}", () => _hasSeenOtherTraffic);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        _stopping.Dispose();
    }

    private static TappedPacket? HeadersOf(ReadOnlySpan<byte> frame)
    {
        ReadOnlySpan<byte> ip = frame[EthernetBytes..];
        return frame[12..] switch
        {
            [0x08, 0x00, ..] when ip.Length >= IPv4Bytes + PortsBytes => HeadersOf(ip[9], ip[12..16], ip[16..20], ip[IPv4Bytes..]),
            [0x86, 0xdd, ..] when ip.Length >= IPv6Bytes + PortsBytes => HeadersOf(ip[6], ip[8..24], ip[24..40], ip[IPv6Bytes..]),
            _ => null,
        };
    }

    private static TappedPacket HeadersOf(byte protocol, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, ReadOnlySpan<byte> rest)
    {
        const int FragmentHeaderBytes = 8;
        if ((ProtocolType)protocol == ProtocolType.IPv6FragmentHeader && rest.Length >= FragmentHeaderBytes + PortsBytes)
        {
            return HeadersOf(rest[0], from, to, rest[FragmentHeaderBytes..]);
        }
        return new(
            (ProtocolType)protocol,
            new(new IPAddress(from), BinaryPrimitives.ReadUInt16BigEndian(rest)),
            new(new IPAddress(to), BinaryPrimitives.ReadUInt16BigEndian(rest[2..])));
    }

    // A machine's MAC address ends with the same number as its IPv4 address.
    private bool IsOfSender(byte[] frame) => _sender is null || frame[11] == _sender.Address.GetAddressBytes()[^1];

    private async Task ReadAsync(byte[][] markers)
    {
        byte[] frame = new byte[1 << 16];
        while (true)
        {
            int length = await _socket.ReceiveAsync(frame, _stopping.Token);
            if (length < EthernetBytes || !IsOfSender(frame) || HeadersOf(frame.AsSpan(0, length)) is not { } packet)
            {
                continue;
            }
            byte[] bytes = frame[EthernetBytes..length];
            _hasSeenOtherTraffic |= packet.Destination.Port == DiscardPort;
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
