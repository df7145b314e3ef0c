using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Encryption;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Keeps the entries of nodes and of the encryption settings. It validates what a node advertises about its data path, since every other
/// node receives it.
/// </summary>
/// <param name="changedNodes">Gets the nodes whose topics have changed.</param>
internal sealed class NodeEntries(Topics topics, IStoreLists objects, HashSet<string> changedNodes)
{
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, WireGuardPeer> _peers =
        StoredEncryption.Peers.All(objects).ToDictionary(static peer => peer.Key, static peer => peer.Value, StringComparer.Ordinal);

    /// <summary>Null if encryption was never turned on or off.</summary>
    public EncryptionPhase? Phase { get; private set; }

    /// <summary>The entry of a node's plain tunnels; null if it has no valid data path.</summary>
    public static NodeEntry? Of(Node node)
    {
        if (DataPathLabels.EndpointOf(node) is not { } endpoint || EntryAddresses.Unicast(endpoint.Address) is not { } tunnel)
        {
            return null;
        }
        return new()
        {
            NodeId = node.Id,
            Hostname = NodeNames.Of(node),
            TunnelAddress = tunnel,
            TunnelPort = (uint)endpoint.Port,
            Addresses = { AddressesOf(node, DataPathLabels.Addresses).Where(address => address != tunnel) },
            EdgeAddresses = { AddressesOf(node, DataPathLabels.EdgeAddresses) },
        };
    }

    /// <summary>Whether a node would ignore the settings, and send plain text to every peer and routed task that it knows of.</summary>
    public bool MustNotKnowPeers(string nodeId) =>
        Phase >= EncryptionPhase.Send && _nodes.GetValueOrDefault(nodeId)?.Supports(Feature.TrafficEncryption) != true;

    /// <returns>Whether the node has a data path.</returns>
    public bool SetNode(Node node, bool exists)
    {
        bool wasIsolated = MustNotKnowPeers(node.Id);
        _nodes.Remove(node.Id);
        if (exists)
        {
            _nodes.Add(node.Id, node);
        }
        if (MustNotKnowPeers(node.Id) != wasIsolated)
        {
            changedNodes.Add(node.Id);
        }
        return Publish(node.Id);
    }

    public void SetResource(Resource resource, bool exists)
    {
        if (StoredEncryption.Read(resource) is { } settings)
        {
            SetSettings(settings);
        }
        else if (StoredEncryption.Peers.Read(resource) is var (nodeId, peer))
        {
            _peers.Remove(nodeId);
            if (exists)
            {
                _peers.Add(nodeId, peer);
            }
            Publish(nodeId);
        }
    }

    public void SetSettings(EncryptionSettings? settings)
    {
        topics.Set(topics.Encryption, "encryption", settings is null ? null : new() { Encryption = settings });
        if (settings?.Phase != Phase)
        {
            Phase = settings?.Phase;
            changedNodes.UnionWith(_nodes.Keys);
            foreach (string nodeId in _nodes.Keys)
            {
                Publish(nodeId);
            }
        }
    }

    private static IEnumerable<string> AddressesOf(Node node, string label) =>
        DataPathLabels.AddressesOf(node, label).Select(EntryAddresses.Unicast).OfType<string>().Distinct();

    private bool Publish(string nodeId)
    {
        Node? node = _nodes.GetValueOrDefault(nodeId);
        NodeEntry? entry = node is null ? null : Of(node);
        if (entry is not null && Phase > EncryptionPhase.Off)
        {
            bool isRemote = IPAddress.TryParse(node!.Status?.Addr, out IPAddress? observed) && !IPAddress.IsLoopback(observed);
            entry.ObservedAddress = (isRemote ? EntryAddresses.Unicast(observed!) : null) ?? "";
            entry.Wireguard = _peers.GetValueOrDefault(nodeId);
            entry.IsDown = LostTasks.IsDown(node);
        }
        topics.Set(topics.Nodes, $"node/{nodeId}", entry is null ? null : new() { Node = entry });
        return entry is not null;
    }
}
