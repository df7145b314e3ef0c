using System.Net;
using System.Net.Sockets;
using Skep.Networking.Model;

namespace Skep.Networking.Encryption;

/// <summary>
/// Sends each peer a packet of the full size through WireGuard, once for each new link, key and MTU. That proves the path before the
/// tunnels use it, and starts the handshake before a task needs it. Thread-safe.
/// </summary>
/// <param name="responds">Sends a packet of a size to an address.</param>
internal sealed class PeerChecks(Func<IPAddress, int, CancellationToken, Task<bool>> responds, TimeProvider time)
{
    private const int PeersPerRound = 64, HeaderBytes = 28;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    // Long enough to try a second endpoint.
    private static readonly TimeSpan ReportAfter = PeerEndpoints.TrialTime + TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    // By public key.
    private Dictionary<string, Check> _checks = [];
    private int _mtu;

    public bool HavePassed
    {
        get
        {
            lock (_gate)
            {
                return _checks.Values.All(static check => check.HasPassed);
            }
        }
    }

    /// <summary>The peers that have not responded for some time.</summary>
    public List<WantedPeer> Failing
    {
        get
        {
            lock (_gate)
            {
                return [.. _checks.Values.Where(c => !c.HasPassed && time.GetElapsedTime(c.Since) >= ReportAfter)
                    .Select(static c => c.Peer)];
            }
        }
    }

    /// <summary>The peer's firewall rejects the packet, even while its daemon is down or its kernel ignores echo requests.</summary>
    public static async Task<bool> RespondsAsync(IPAddress peer, int size, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        try
        {
            using Socket socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp).AllowOverlay();
            byte[] packet = new byte[size - HeaderBytes];
            await socket.ConnectAsync(peer, Reserved.CheckPort, timeout.Token);
            await socket.SendAsync(packet, timeout.Token);
            await socket.ReceiveAsync(packet, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    /// <param name="startsOver">Whether the sessions with all peers were lost.</param>
    public void Expect(IEnumerable<WantedPeer> peers, int mtu, bool startsOver)
    {
        lock (_gate)
        {
            Dictionary<string, Check> earlier = startsOver || mtu != _mtu ? [] : _checks;
            (_checks, _mtu) = ([], mtu);
            foreach (WantedPeer peer in peers.Where(static peer => peer.IsChecked))
            {
                Check check = earlier.GetValueOrDefault(peer.PublicKey) ?? new() { Peer = peer, Since = time.GetTimestamp() };
                check.Peer = peer;
                _checks[peer.PublicKey] = check;
            }
        }
    }

    public bool IsAwaited(WantedPeer peer)
    {
        lock (_gate)
        {
            return _checks.GetValueOrDefault(peer.PublicKey) is { HasPassed: false };
        }
    }

    /// <summary>Checks the peers that were tried least often.</summary>
    /// <returns>Whether any of them has responded.</returns>
    public async Task<bool> RunRoundAsync(CancellationToken ct)
    {
        Check[] chosen;
        int mtu;
        lock (_gate)
        {
            chosen = [.. _checks.Values.Where(static check => !check.HasPassed).OrderBy(static check => check.Attempts)
                .Take(PeersPerRound)];
            mtu = _mtu;
        }
        bool[] responses = await Task.WhenAll(chosen.Select(check => responds(check.Peer.Address, mtu, ct)));
        lock (_gate)
        {
            foreach ((Check check, bool hasResponded) in chosen.Zip(responses))
            {
                (check.HasPassed, check.Attempts) = (hasResponded, check.Attempts + 1);
            }
        }
        return responses.Contains(true);
    }

    private sealed class Check
    {
        public required WantedPeer Peer { get; set; }

        public required long Since { get; init; }

        public bool HasPassed { get; set; }

        public long Attempts { get; set; }
    }
}
