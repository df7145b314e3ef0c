using System.Collections.Concurrent;
using System.Collections.Frozen;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Health;

/// <summary>Keeps the problems that nodes have found on their machines. Nodes report them again to each new leader.</summary>
public sealed class NodeHealthService(ClusterStore store, TimeProvider time) : NodeHealth.NodeHealthBase
{
    private const int MaxFindings = 32;
    private const int MaxNameChars = 64;
    private const int MaxTextChars = 1000;
    private const int MaxListedDisks = 20;
    private const int FirstCleanAt = 100;

    private readonly ConcurrentDictionary<string, NodeHealthReport> _reports = new(StringComparer.Ordinal);
    private volatile int _cleanAt = FirstCleanAt;

    /// <summary>Gives the nodes that are behind the endpoint table. The leader detects that itself, since such a node may hang.</summary>
    internal Func<IReadOnlySet<string>> LaggingNodes { get; set; } = static () => FrozenSet<string>.Empty;

    /// <summary>Discards the reports from this manager's previous term as leader.</summary>
    public void Clear() => _reports.Clear();

    public override Task<NodeHealthReportResponse> Report(NodeHealthReport request, ServerCallContext context)
    {
        var kept = new NodeHealthReport();
        kept.Findings.AddRange(request.Findings.Take(MaxFindings).Select(static f => new CheckFinding
        {
            Name = Truncate(f.Name, MaxNameChars),
            Level = f.Level,
            Text = Truncate(f.Text, MaxTextChars),
            ServiceId = Truncate(f.ServiceId, MaxNameChars),
        }));
        string nodeId = context.Caller().NodeId;
        _reports[nodeId] = kept;
        if (_reports.Count > _cleanAt)
        {
            // Prune removed nodes only occasionally, so that it costs a new leader no more than the reports themselves.
            foreach (string gone in store.Read(view => _reports.Keys.Where(id => id != nodeId && view.Get<Node>(id) is null).ToList()))
            {
                _reports.TryRemove(gone, out _);
            }

            _cleanAt = Math.Max(FirstCleanAt, 2 * _reports.Count);
        }

        return Task.FromResult(new NodeHealthReportResponse());
    }

    public override Task<ShowNodeHealthResponse> Show(ShowNodeHealthRequest request, ServerCallContext context)
    {
        var response = new ShowNodeHealthResponse();
        (Node? found, CheckFinding? taken) = store.Read<(Node?, CheckFinding?)>(view =>
            view.Get<Node>(request.NodeId) is { } node ? (node, SameName(node, view.List<Node>())) : (null, null));
        if (found is not null && ExpiredNodes.FindingOf(found, time.GetUtcNow()) is { } expired)
        {
            response.Findings.Add(expired);
        }

        if (found is not null && _reports.TryGetValue(request.NodeId, out NodeHealthReport? report))
        {
            response.Reported = true;
            response.Findings.AddRange(report.Findings);
        }

        if (found is not null)
        {
            response.Findings.AddRange(FindingsOfState(found));
        }

        if (found is not null && LaggingNodes().Contains(found.Id))
        {
            response.Findings.Add(Lag());
        }

        if (taken is not null)
        {
            response.Findings.Add(taken);
        }

        return Task.FromResult(response);
    }

    public override Task<FullDisks> ListFullDisks(ListFullDisksRequest request, ServerCallContext context)
    {
        List<FullDisk> disks = DiskFindings(CheckLine.FullDisk);
        return Task.FromResult(new FullDisks
        {
            Total = (uint)disks.Count,
            Disks = { disks.OrderBy(static d => d.Hostname, StringComparer.Ordinal).Take(MaxListedDisks) },
        });
    }

    /// <summary>What ready nodes report of their disks under a finding's name.</summary>
    internal List<FullDisk> DiskFindings(string name)
    {
        (string NodeId, string Text)[] reported =
            [.. _reports.SelectMany(r => r.Value.Findings.Where(f => f.Name == name).Select(f => (r.Key, f.Text)))];

        // The last report of a node that is down says nothing about the present.
        return store.Read(view => reported
            .Select(r => (Node: view.Get<Node>(r.NodeId), r.Text))
            .Where(static r => r.Node?.Status?.State == NodeStatus.Types.State.Ready)
            .Select(static r => new FullDisk { NodeId = r.Node!.Id, Hostname = r.Node.Description?.Hostname ?? "", Text = r.Text })
            .ToList());
    }

    /// <summary>The network problems of connected nodes. A new leader has reports from nodes that it has not marked as ready yet.</summary>
    internal IReadOnlyList<NetworkFinding> NetworkFindings()
    {
        (string NodeId, CheckFinding Finding)[] reported =
        [
            .. _reports.SelectMany(static r => r.Value.Findings.Where(static f => f.Name == CheckLine.Network).Select(f => (r.Key, f))),
            .. LaggingNodes().Select(static id => (id, Lag())),
        ];
        return store.Read(view => reported
            .Select(r => (Node: view.Get<Node>(r.NodeId), r.Finding))
            .Where(static r => r.Node?.Status?.State is NodeStatus.Types.State.Ready or NodeStatus.Types.State.Unknown)
            .Select(static r => new NetworkFinding(r.Node!, r.Finding.Text, r.Finding.ServiceId))
            .ToArray());
    }

    /// <summary>Returns a function that gives a node's findings without scanning all nodes each time.</summary>
    internal Func<Node, IReadOnlyList<CheckFinding>> FindingsAmong(IEnumerable<Node> all)
    {
        ILookup<string?, Node> down =
            all.Where(static n => n.Status?.State == NodeStatus.Types.State.Down).ToLookup(static n => n.Description?.Hostname);
        IReadOnlySet<string> lagging = LaggingNodes();
        return node =>
        {
            IReadOnlyList<CheckFinding> reported = _reports.GetValueOrDefault(node.Id)?.Findings ?? (IReadOnlyList<CheckFinding>)[];
            reported = ExpiredNodes.FindingOf(node, time.GetUtcNow()) is { } expired ? [expired, .. reported] : reported;
            reported = lagging.Contains(node.Id) ? [.. reported, Lag()] : reported;
            return down.Count > 0 && SameName(node, down[node.Description?.Hostname]) is { } taken ? [.. reported, taken] : reported;
        };
    }

    /// <summary>
    /// Finds the old node of a reinstalled machine: one with the same name that is down. Only managers can do this, since a joining node
    /// cannot list nodes.
    /// </summary>
    internal static CheckFinding? SameName(Node node, IEnumerable<Node> all)
    {
        string? name = node.Description?.Hostname;
        return !string.IsNullOrEmpty(name) && all.FirstOrDefault(other => other.Id != node.Id && other.Description?.Hostname == name
            && other.Status?.State == NodeStatus.Types.State.Down) is { } former
            ? new CheckFinding
            {
                Name = "name",
                Level = CheckFinding.Types.Level.Warning,
                Text = $"a node named {name} already exists and is down. Remove it: swarmctl node remove {former.Id}",
            }
            : null;
    }

    // A node reports these with its description and its tasks, and not with its checks.
    private IEnumerable<CheckFinding> FindingsOfState(Node node)
    {
        bool isReady = node.Status?.State == NodeStatus.Types.State.Ready;
        if (NodeTraits.IsShuttingDown(node.Description))
        {
            yield return Warning("shutdown", isReady ? "the machine is shutting down" : "the machine was shut down");
        }

        if (isReady && store.Read(view => view.TasksByNode(node.Id).ToArray().Any(HasLostEngine)))
        {
            yield return Warning("engine", "the container engine does not respond, so the states of its tasks are out of date. Restart it");
        }

        static bool HasLostEngine(SwarmTask task) =>
            task.Status is { State: <= TaskState.Running } status && TaskErrors.IsEngineUnresponsive(status.Err);
    }

    private static CheckFinding Lag() => Warning(
        CheckLine.Network,
        "its endpoint table is out of date, so it may send traffic to stopped tasks. Check its log and its connection to the managers");

    private static CheckFinding Warning(string name, string text) =>
        new() { Name = name, Level = CheckFinding.Types.Level.Warning, Text = text };

    private static string Truncate(string text, int max) => text.Length <= max ? text : string.Concat(text.AsSpan(0, max), "…");
}
