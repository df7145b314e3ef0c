using System.Net;
using System.Net.Sockets;
using Skep.Networking.Model;

namespace Skep.Networking.Probes;

/// <summary>A node that has tasks to which this one sends traffic.</summary>
/// <param name="Tunnel">What the firewalls between both nodes must allow.</param>
internal sealed record CheckedPeer(string Hostname, IPEndPoint Tunnel, IPAddress TransitAddress);

/// <summary>
/// Notices tunnels that carry nothing, which no kernel state shows. Each round checks a few peers in turn, and those that failed before, so
/// its cost does not grow with the cluster.
/// </summary>
internal sealed class TunnelChecks(Func<IPAddress, CancellationToken, Task<bool>> responds)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private const int PeersPerRound = 8, FailuresToReport = 2;

    // Long enough for one retransmission.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private Dictionary<CheckedPeer, int> _failures = [];
    private int _turn;

    /// <summary>Connects to a closed port of a peer. Its kernel refuses, even while its daemon is down or ignores ICMP.</summary>
    public static async Task<bool> RespondsAsync(IPAddress transitAddress, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(transitAddress, Reserved.CheckPort, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    /// <summary>Runs one round, and returns the current problems.</summary>
    public async Task<NetworkProblem[]> RunAsync(IReadOnlyList<CheckedPeer> peers, CancellationToken ct)
    {
        _turn = peers.Count == 0 ? 0 : (_turn + PeersPerRound) % peers.Count;
        CheckedPeer[] chosen =
            [.. _failures.Keys.Intersect(peers).Take(PeersPerRound).Union(peers.Skip(_turn).Concat(peers).Take(PeersPerRound))];
        bool[] responses = await Task.WhenAll(chosen.Select(peer => responds(peer.TransitAddress, ct)));
        _failures = chosen.Where((_, i) => !responses[i]).ToDictionary(static peer => peer, peer => _failures.GetValueOrDefault(peer) + 1);
        return
        [
            .. _failures.Where(static f => f.Value >= FailuresToReport).Select(static f => new NetworkProblem(
                NetworkProblemKind.Tunnel,
                $"the tunnel to node {f.Key.Hostname} carries no traffic; check that the node is up, and that the firewalls allow UDP "
                + $"port {f.Key.Tunnel.Port} to and from {f.Key.Tunnel.Address}")),
        ];
    }
}
