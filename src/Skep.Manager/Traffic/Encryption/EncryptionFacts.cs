using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>What the decisions about encryption depend on, at one moment. Pure.</summary>
internal sealed class EncryptionFacts(IStoreLists lists)
{
    /// <summary>Null if encryption was never turned on or off.</summary>
    public EncryptionSettings? Settings { get; } = StoredEncryption.Among(lists);

    public Cluster Cluster => field ??= lists.List<Cluster>().FirstOrDefault() ?? new();

    public IReadOnlyList<Node> Nodes => field ??= [.. lists.List<Node>().OrderBy(NodeNames.Of, StringComparer.Ordinal)];

    /// <summary>The nodes that have tunnels.</summary>
    public IReadOnlyList<Node> Members => field ??= [.. Nodes.Where(static node => DataPathLabels.EndpointOf(node) is not null)];

    public IReadOnlyDictionary<string, WireGuardPeer> Peers =>
        field ??= StoredEncryption.Peers.All(lists).ToDictionary(static peer => peer.Key, static peer => peer.Value);

    public IEnumerable<Network> Networks => lists.List<Network>();

    /// <summary>The nodes that have applied later settings than the store has, as after a restore.</summary>
    public IReadOnlyList<Node> Ahead =>
        field ??= [.. Members.Where(node => !LostTasks.IsDown(node) && EncryptionLabels.AppliedBy(node).Step > (Settings?.Step ?? 0))];

    /// <summary>The nodes with a key that would not learn of another node's new one.</summary>
    public IEnumerable<Node> Disconnected =>
        Members.Where(node => node.Status?.State != NodeStatus.Types.State.Ready && Peers.ContainsKey(node.Id));

    public bool HasConfirmed(Node node) => EncryptionLabels.AppliedBy(node).Step == Settings?.Step;

    /// <summary>Why a node cannot take part, and the fix; null if it can.</summary>
    public static string? WhyUnable(Node node)
    {
        if (!node.Supports(Feature.TrafficEncryption))
        {
            return "its release cannot encrypt; run swarmctl cluster upgrade";
        }
        return EncryptionLabels.OfferOf(node) is not null ? null
            : DataPathLabels.ValueOf(node, EncryptionLabels.Unavailable) is { Length: > 0 } why ? Printable(why)
            : "it has not reported a WireGuard key yet";
    }

    /// <summary>The name of an encrypted network that has a task on one of Skep's nodes; null if there is none.</summary>
    public string? FindEncryptedNetworkInUse()
    {
        if (!Networks.Any(OverlayNetworks.IsEncrypted))
        {
            return null;
        }
        HashSet<string> members = [.. Members.Select(static node => node.Id)];
        return lists.List<SwarmTask>()
            .Where(task => members.Contains(task.NodeId) && task.Status?.State <= TaskState.Running)
            .SelectMany(static task => task.Networks).Select(static attachment => attachment.Network)
            .FirstOrDefault(static network => network is not null && OverlayNetworks.IsEncrypted(network))?.Spec?.Annotations?.Name;
    }

    private static string Printable(string text) => new([.. text.Take(300).Select(static c => char.IsControl(c) ? ' ' : c)]);
}
