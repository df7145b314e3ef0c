using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;

namespace Skep.Manager.Why;

/// <summary>Explains which nodes cannot provide a service's overlay networks and published ports, with one reason per cause.</summary>
internal static class ServiceNetworking
{
    private const int MaxReasons = 8;
    private const int MaxNamedNodes = 3;
    private const int MaxLabelChars = 1000;

    /// <summary>The findings about the service, and those about whole nodes on which its tasks need the data path.</summary>
    public static IEnumerable<Reason> Problems(Service service, WhySnapshot cluster, IReadOnlyList<NetworkFinding> findings)
    {
        bool isPublished = SkepLabels.Of(service)[SkepLabels.Ingress] is not null && HasIngressPort(service);
        HashSet<string> hosts =
        [
            .. LiveTasks(service, cluster).Where(t => isPublished || t.Networks.Any(static a => OverlayNetworks.Is(a.Network)))
                .Select(static t => t.NodeId),
        ];
        IEnumerable<Reason> own = ByCause(findings.Where(f => f.ServiceId == service.Id).Select(static f => (f.Node, f.Text)))
            .Select(static g => ReasonOf(Kind.Network, g.Nodes, $"on {Names(g.Nodes)}: {g.Cause}"));
        IEnumerable<Reason> ofNodes =
            ByCause(findings.Where(f => f.ServiceId.Length == 0 && hosts.Contains(f.Node.Id)).Select(static f => (f.Node, f.Text)))
                .Select(static g => ReasonOf(
                    Kind.NodeNetwork, g.Nodes, $"a network problem may affect its tasks on {Names(g.Nodes)}", g.Cause));
        return own.Concat(ofNodes);
    }

    /// <summary>The Skep nodes that lack the data path which <c>skep.ingress=cluster</c> needs.</summary>
    public static IEnumerable<Reason> Notes(Service service, WhySnapshot cluster)
    {
        if (SkepLabels.Of(service)[SkepLabels.Ingress] != SkepLabels.ClusterIngress || !HasIngressPort(service))
        {
            return [];
        }
        HashSet<string> hosts = [.. LiveTasks(service, cluster).Select(static t => t.NodeId)];
        ILookup<bool, (Node, string)> byHasTask = cluster.Nodes
            .Where(static n => SkepMark.IsOn(n) && !LostTasks.IsDown(n) && DataPathLabels.EndpointOf(n) is null)
            .ToLookup(n => hosts.Contains(n.Id), static n => (n, WhyNoDataPath(n)));
        IEnumerable<Reason> relaying = ByCause(byHasTask[true]).Select(static g => ReasonOf(
            Kind.NoDataPath,
            g.Nodes,
            $"its tasks on {Names(g.Nodes)} are reachable only through their own node's published ports, and do not see client "
            + $"addresses, because there is no data path: {g.Cause}"));
        IEnumerable<Reason> silent = ByCause(byHasTask[false]).Select(static g => ReasonOf(
            Kind.NoDataPath, g.Nodes, $"its published ports do not respond on {Names(g.Nodes)}, because there is no data path: {g.Cause}"));
        return relaying.Concat(silent);
    }

    /// <summary>Why a Skep node has no data path, or none that containers can use.</summary>
    public static string WhyNoDataPath(Node node) => ((string[])[DataPathLabels.Unavailable, DataPathLabels.Blocked])
        .Select(label => DataPathLabels.ValueOf(node, label)).FirstOrDefault(static why => why.Length > 0) is { } why
        ? why[..Math.Min(why.Length, MaxLabelChars)]
        : "this version of swarmd has none; upgrade the node";

    private static bool HasIngressPort(Service service) =>
        service.Endpoint?.Ports.Any(static p => p.PublishMode == PortConfig.Types.PublishMode.Ingress) == true;

    private static IEnumerable<SwarmTask> LiveTasks(Service service, WhySnapshot cluster) =>
        cluster.TasksOf(service.Id).Where(static t => t.IsWanted() && !t.HasEnded());

    // The causes that affect the most nodes come first.
    private static IEnumerable<(string Cause, Node[] Nodes)> ByCause(IEnumerable<(Node Node, string Cause)> causes) => causes
        .GroupBy(static c => c.Cause, static c => c.Node, StringComparer.Ordinal)
        .OrderByDescending(static g => g.Count()).ThenBy(static g => g.Key, StringComparer.Ordinal)
        .Take(MaxReasons)
        .Select(static g => (g.Key, g.ToArray()));

    private static Reason ReasonOf(Kind kind, Node[] nodes, string summary, string message = "") =>
        new() { Kind = kind, Summary = summary, EngineMessage = message, NodeId = nodes is [var only] ? only.Id : "" };

    private static string Names(Node[] nodes) =>
        string.Join(", ", nodes.Select(ObjectNames.Of).Order(StringComparer.Ordinal).Take(MaxNamedNodes))
        + (nodes.Length > MaxNamedNodes ? $" and {UserText.Count(nodes.Length - MaxNamedNodes, "other node")}" : "");
}
