using System.Net;
using Skep.Api;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking.Encryption;

/// <summary>Another node, as WireGuard needs it.</summary>
/// <param name="Address">Inside WireGuard. It is the peer's only allowed address, so a packet from it is authenticated.</param>
/// <param name="Candidates">Where it may be reachable, the most likely endpoint first. Never empty.</param>
/// <param name="IsChecked">False if it is down, or if both nodes are behind different NATs and are not expected to connect.</param>
internal sealed record WantedPeer(
    string NodeId, string Hostname, string PublicKey, IPAddress Address, IReadOnlyList<IPEndPoint> Candidates, bool IsChecked);

/// <summary>What the node's WireGuard link and its guard should be. Pure.</summary>
/// <param name="Own">Null until the leader has accepted this node's key.</param>
/// <param name="TunnelPorts">Those of this node, which is first, and of its peers.</param>
/// <param name="HasAllPeers">Whether every node that is not down has a key.</param>
internal sealed record EncryptionPlan(
    EncryptionSettings Settings, WireGuardPeer? Own, IReadOnlyList<WantedPeer> Peers, IReadOnlyList<int> TunnelPorts, bool IsBehindNat,
    bool HasAllPeers)
{
    public IPNetwork Subnet { get; } = IPNetwork.Parse(Settings.Subnet);

    public static EncryptionPlan Of(EncryptionSettings settings, NodeView view, DataPath path)
    {
        NodeEntry? own = view.Nodes.GetValueOrDefault(view.NodeId);
        NodeEntry[] others = [.. view.Nodes.Values.Where(node => node.NodeId != view.NodeId)];
        bool isBehindNat = own is not null && IsTranslated(own);
        bool IsExpectedToConnect(NodeEntry peer) => !isBehindNat || !IsTranslated(peer) || peer.ObservedAddress == own!.ObservedAddress;
        WantedPeer[] peers =
        [
            .. from node in others
               let address = NodeView.InnerAddressOf(node)
               where address is not null && EncryptionLabels.IsKey(node.Wireguard.PublicKey)
                   && node.Wireguard.Port is > 0 and <= IPEndPoint.MaxPort
               let candidates = CandidatesOf(node, view.Host, path)
               where candidates.Length > 0
               select new WantedPeer(
                   node.NodeId, node.Hostname, node.Wireguard.PublicKey, address, candidates, !node.IsDown && IsExpectedToConnect(node)),
        ];
        IEnumerable<int> ports = others.Select(static node => (int)node.TunnelPort).Where(static p => p is > 0 and <= IPEndPoint.MaxPort);
        return new(
            settings,
            own?.Wireguard,
            peers,
            [.. ports.Order().Prepend(path.Port).Distinct()],
            isBehindNat || !view.Host.Has(path.Address),
            HasAllPeers: Array.TrueForAll(others, static node => node.IsDown || node.Wireguard is not null));
    }

    private static bool IsTranslated(NodeEntry node) =>
        node.ObservedAddress.Length > 0 && node.ObservedAddress != node.TunnelAddress && !node.Addresses.Contains(node.ObservedAddress);

    // Machines in different private networks may have the same address, so this machine's own addresses come last.
    private static IPEndPoint[] CandidatesOf(NodeEntry node, HostFacts host, DataPath path) =>
    [
        .. Addresses.Parse([node.TunnelAddress, node.ObservedAddress, .. node.Addresses]).Distinct()
            .OrderBy(host.Has).ThenBy(address => address.IsIPv6() != path.IsIPv6)
            .Select(address => new IPEndPoint(address, (int)node.Wireguard.Port)),
    ];
}
