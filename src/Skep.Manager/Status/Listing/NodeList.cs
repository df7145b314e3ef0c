using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.V1;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Listing;

internal static class NodeList
{
    private enum Rank
    {
        NotReady,
        HasNetworkProblem,
        HasFindings,
        NotActive,
        Manager,
        Worker,
    }

    /// <summary>One page, and the totals of the cluster. Nodes of the same name keep the order in which they are given.</summary>
    public static NodeRows Of(NodeRowsRequest request, IReadOnlyList<NodeState> nodes, NodeHealthService health)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        Func<Node, IReadOnlyList<CheckFinding>> findingsOf = health.FindingsAmong(nodes.Select(static n => n.Node));
        List<(NodeState State, Rank Rank)> found =
        [
            .. nodes
                .Where(n => (request.NodeId.Length == 0 || n.Node.Id == request.NodeId) && (paging.MatchesAll || Matches(n.Node, paging)))
                .Select(n => (State: n, Rank: RankOf(n.Node, findingsOf(n.Node))))
                .Where(n => !request.OnlyTroubled || n.Rank <= Rank.HasFindings),
        ];
        IEnumerable<NodeState> sorted = found
            .OrderBy(static n => n.Rank).ThenBy(static n => ObjectNames.Of(n.State.Node), StringComparer.OrdinalIgnoreCase)
            .Select(static n => n.State);
        IEnumerable<NodeState> page = paging.Page(RowOrder.By(
            sorted,
            request.Sort,
            ("name", static n => ObjectNames.Of(n.Node).ToLowerInvariant()),
            ("state", n => RankOf(n.Node, findingsOf(n.Node))),
            ("role", static n => n.Node.Role != NodeRole.Manager),
            ("tasks", static n => n.TaskIds.Count),
            ("cpu", static n => n.Node.Description?.Resources?.NanoCpus - n.FreeNanoCpus),
            ("memory", static n => n.Node.Description?.Resources?.MemoryBytes - n.FreeMemoryBytes)));
        return new() { Rows = { page.Select(n => Row(n, findingsOf(n.Node))) }, Total = (uint)found.Count, Cluster = Totals(nodes) };
    }

    private static Rank RankOf(Node node, IReadOnlyList<CheckFinding> findings) =>
        node.Status?.State != State.Ready ? Rank.NotReady
        : findings.Any(static f => f.Name == CheckLine.Network) ? Rank.HasNetworkProblem
        : findings.Count > 0 ? Rank.HasFindings
        : !NodeEligibility.TakesNew(node) ? Rank.NotActive
        : node.Role == NodeRole.Manager ? Rank.Manager
        : Rank.Worker;

    private static bool Matches(Node node, Paging paging) => paging.Matches(
        ObjectNames.Of(node),
        node.Id,
        node.Status?.Addr,
        node.Status?.State.ToString(),
        node.Spec?.Availability.ToString(),
        node.Role.ToString(),
        RowParts.LabelText(node.Spec?.Annotations));

    private static NodeRow Row(NodeState state, IReadOnlyList<CheckFinding> findings)
    {
        Node node = state.Node;
        var row = new NodeRow
        {
            Id = node.Id,
            Name = ObjectNames.Of(node),
            Labels = { RowParts.LabelsOf(node.Spec?.Annotations) },
            State = node.Status?.State ?? State.Unknown,
            Message = node.Status?.Message ?? "",
            Availability = node.Spec?.Availability ?? default,
            Role = node.Role,
            Address = node.Status?.Addr ?? "",
            Platform = node.Description?.Platform is { } platform ? $"{platform.Os}/{platform.Architecture}" : "",
            Capacity = new(),
            Reserved = new(),
            Tasks = (uint)state.TaskIds.Count,
            Findings = { findings },
        };
        Add(state, row.Capacity, row.Reserved);
        return row;
    }

    private static ClusterTotals Totals(IReadOnlyList<NodeState> nodes)
    {
        var totals = new ClusterTotals { Nodes = (uint)nodes.Count, Capacity = new(), Reserved = new() };
        foreach (NodeState node in nodes.Where(static n => n.Node.Status?.State == State.Ready))
        {
            totals.NodesReady++;
            totals.Tasks += (uint)node.TaskIds.Count;
            Add(node, totals.Capacity, totals.Reserved);
        }
        return totals;
    }

    private static void Add(NodeState node, CpuAndMemory capacity, CpuAndMemory reserved)
    {
        (long cpus, long memory) = node.Node.Description?.Resources is { } has ? (has.NanoCpus, has.MemoryBytes) : (0, 0);
        capacity.NanoCpus += cpus;
        capacity.MemoryBytes += memory;
        reserved.NanoCpus += cpus - node.FreeNanoCpus;
        reserved.MemoryBytes += memory - node.FreeMemoryBytes;
    }
}
