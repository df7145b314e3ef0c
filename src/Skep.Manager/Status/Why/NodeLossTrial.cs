using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using Outcome = Skep.V1.DisplacedTask.Types.Outcome;

namespace Skep.Manager.Why;

/// <summary>Places the tasks of a node on copies of the other nodes, the largest first, and spread as the scheduler spreads them.</summary>
internal sealed class NodeLossTrial(ClusterStore store, WhySnapshot cluster)
{
    private const int MaxNodesShown = 20;
    private const int MaxTasksInSummary = 3;

    // A task gets the best of this many nodes that it fits on. A full cluster needs far more checks, so these are limited too.
    private const int Candidates = 8;
    private const long MaxChecks = 2_000_000;

    private readonly Dictionary<(string Service, ulong? Version), TaskRequirements> _requirements = [];

    // By their index in the cluster's nodes.
    private readonly Dictionary<int, NodeState> _changed = [];
    private int _cursor;
    private long _checks;

    public NodeLossResponse Of(string nodeId)
    {
        NodeState node = cluster.States.FirstOrDefault(n => n.Node.Id == nodeId)
            ?? throw Refusal.NotFound($"node {UserText.Short(nodeId)} not found");
        NodeLoss loss = Try(node, Paging.MaxLimit);
        loss.Warnings.Add(store.Read(view => DataNotes.OfDrain(view, nodeId).ToList()));
        return new() { Nodes = { loss }, TotalNodes = 1, CheckedNodes = 1, CriticalNodes = Math.Min(1, loss.StrandedTasks) };
    }

    public NodeLossResponse OfEach()
    {
        List<NodeState> busy = [.. cluster.States.Where(static n => n.ActiveTasks > 0 && !LostTasks.IsDown(n.Node))];
        var response = new NodeLossResponse { TotalNodes = (uint)busy.Count, SoleRoles = { SoleRoles.Find(cluster.Nodes) } };
        foreach (NodeState node in busy.OrderBy(static n => n.FreeMemoryBytes - n.Node.Description?.Resources?.MemoryBytes)
            .ThenBy(static n => NodeNames.Of(n.Node), StringComparer.Ordinal).TakeWhile(_ => _checks < MaxChecks))
        {
            response.CheckedNodes++;
            NodeLoss loss = Try(node, response.Nodes.Count < MaxNodesShown ? MaxTasksInSummary : 0);
            if (loss.StrandedTasks > 0 && response.CriticalNodes++ < MaxNodesShown)
            {
                response.Nodes.Add(loss);
            }
        }
        return response;
    }

    private NodeLoss Try(NodeState lost, int maxTasks)
    {
        _changed.Clear();
        SwarmTask[] tasks = store.Read(view => view.TasksByNode(lost.Node.Id).ToArray());
        List<(SwarmTask Task, (Outcome Outcome, string? Detail) Fate)> fates =
        [
            .. tasks.Where(static t => t.IsWanted() && NodeState.Holds(t) && t.Spec?.Attachment is null)
                .OrderByDescending(static t => (t.Spec?.Resources?.Reservations?.MemoryBytes, t.Spec?.Resources?.Reservations?.NanoCpus))
                .ThenBy(static t => t.Id, StringComparer.Ordinal).Select(t => (t, FateOf(t, lost))),
        ];

        // A summary shows only the first task, which should not be one whose data has replicas.
        IEnumerable<DisplacedTask> shown = fates.OrderByDescending(static f => f.Fate.Outcome)
            .ThenBy(static f => SkepLabels.Of(f.Task).HasReplicatedVolumes)
            .ThenBy(static f => f.Task.ServiceAnnotations?.Name, StringComparer.Ordinal).ThenBy(static f => f.Task.Slot).Take(maxTasks)
            .Select(f => new DisplacedTask
            {
                Name = ObjectNames.ServiceAndSlot(f.Task),
                ServiceId = f.Task.ServiceId,
                Outcome = f.Fate.Outcome,
                Detail = f.Fate.Detail ?? Shortage(f.Task, lost),
            });
        return new()
        {
            NodeId = lost.Node.Id,
            NodeName = NodeNames.Of(lost.Node),
            MovedTasks = (uint)fates.Count(static f => f.Fate.Outcome == Outcome.Moves),
            StrandedTasks = (uint)fates.Count(static f => f.Fate.Outcome >= Outcome.Pinned),
            Tasks = { shown },
        };
    }

    private (Outcome, string?) FateOf(SwarmTask task, NodeState lost) => cluster.Service(task.ServiceId) switch
    {
        null => (Outcome.Stops, "it belongs to no service"),
        var service when service.Spec.IsGlobal() => (Outcome.Stops, "its service is global"),
        var service when LocalVolumes.DataOf(service, task) is { Count: > 0 } volumes =>
            (Outcome.Pinned, $"pinned to {string.Join(", ", volumes.Select(WrittenData.Describe))}{OtherMembers(service, lost)}"),
        _ when ServiceDefaults.RestartConditionOf(task.Spec) == RestartPolicy.Types.RestartCondition.None =>
            (Outcome.Stops, "its restart policy allows no replacement"),
        _ => Place(task, lost) is { } node ? (Outcome.Moves, NodeNames.Of(node.Node)) : (Outcome.NoNode, null),
    };

    private string OtherMembers(Service service, NodeState lost)
    {
        if (!SkepLabels.Of(service).HasReplicatedVolumes)
        {
            return "";
        }
        int others = store.Read(view => VolumeReplicas.HealthyMembers(view, service)).Count(member => member.NodeId != lost.Node.Id);
        return others == 0 ? "; no other member is healthy" : $"; its service keeps {UserText.Count(others, "healthy member")}";
    }

    private NodeState? Place(SwarmTask task, NodeState lost)
    {
        TaskRequirements required = RequirementsOf(task);
        (int Replicas, int Tasks, int Index) best = (int.MaxValue, 0, -1);
        for (int tried = 0, found = 0; tried < cluster.States.Count && found < Candidates; tried++, _checks++)
        {
            _cursor = (_cursor + 1) % cluster.States.Count;
            if (NodeAt(_cursor) is var node && node != lost && Feasibility.Fits(required, node))
            {
                found++;
                (int, int, int) rank = (node.ActiveTasksOf(task.ServiceId), node.ActiveTasks, _cursor);
                best = rank.CompareTo(best) < 0 ? rank : best;
            }
        }
        if (best.Index < 0)
        {
            return null;
        }
        NodeState target = _changed[best.Index] = _changed.GetValueOrDefault(best.Index) ?? cluster.States[best.Index].Copy();
        target.Put(task.Id, required, target.ChooseGeneric(required));
        return target;
    }

    private string Shortage(SwarmTask task, NodeState lost) =>
        cluster.States.Select((_, i) => NodeAt(i)).Where(n => n != lost).ToList() is { Count: > 0 } others
            ? ShortageExplainer.Explain(RequirementsOf(task), others, omitsNodes: true).Summary
            : "there is no other node";

    private NodeState NodeAt(int index) => _changed.GetValueOrDefault(index) ?? cluster.States[index];

    private TaskRequirements RequirementsOf(SwarmTask task) => _requirements.GetValueOrDefault((task.ServiceId, task.SpecVersion?.Index))
        ?? (_requirements[(task.ServiceId, task.SpecVersion?.Index)] = cluster.Tie(TaskRequirements.Of(task)));
}
