using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Drains;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Checks and stores the moves of one request.</summary>
/// <param name="nodes">Copies of the possible targets. Each move uses up capacity in them.</param>
internal sealed class MoveRequests(WriteTransaction tx, IReadOnlyList<NodeState> nodes, DateTimeOffset now)
{
    // Each volume of a move has its own connections, and all of a drain are locked in one transaction.
    private const int MaxVolumesPerMove = 16, MaxVolumesPerDrain = 90;
    private const int MaxReasonsShown = 3;
    private const string DrainAdvice = ". Nothing has moved. Add a node that can run its tasks, or leave it here: move the other volumes "
        + "with swarmctl volume move, and drain without --move-volumes. Its tasks then stop until the node is activated";

    /// <summary>The volumes whose copy on a node is not released.</summary>
    public static List<string> VolumesOn(IStoreView view, string nodeId) =>
    [
        .. StoredVolumes.Kind.All(view).Select(static stored => stored.Value)
            .Where(v => v.CopyOn(nodeId) is { Released: false, Incomplete: false })
            .Select(static v => v.Name).Order(StringComparer.Ordinal),
    ];

    public VolumeOperation Move(MoveVolumeRequest request)
    {
        _ = VolumeChecks.DowntimeOf(request.MaxDowntime);
        return VolumeChecks.Usable(tx, request.NodeId).Id == VolumeChecks.NodeOf(tx, request.Volume).Id
            ? throw Refusal.Precondition($"volume {request.Volume} is already on node {VolumeChecks.NameOf(tx, request.NodeId)}")
            : Add(request, drain: null);
    }

    public List<VolumeOperation> Evacuate(EvacuateNodeRequest request)
    {
        TimeSpan? deadline = MovesService.TimeLeftOf(request.Deadline);
        List<string> volumes = VolumesOn(tx, request.NodeId);
        if (volumes.Count > MaxVolumesPerDrain)
        {
            throw Refusal.Precondition(
                $"the node has {volumes.Count} volumes, and a drain moves at most {MaxVolumesPerDrain}; move some with swarmctl "
                + "volume move");
        }
        List<VolumeOperation> moves = [];
        foreach (string volume in volumes.Where(name => !moves.Exists(move => move.Volumes.Contains(name))))
        {
            moves.Add(Add(new() { Volume = volume }, request));
        }
        if (moves.Count == 0)
        {
            MovesService.Drain(tx, request.NodeId, deadline, now);
        }
        return moves;
    }

    private VolumeOperation Add(MoveVolumeRequest request, EvacuateNodeRequest? drain)
    {
        string source = VolumeChecks.NodeOf(tx, request.Volume).Id;
        List<string> volumes = VolumeTasks.GroupOf(tx, request.Volume).FindAll(name => VolumeChecks.FindNode(tx, name) == source);
        if (volumes.Count > MaxVolumesPerMove)
        {
            throw Refusal.Precondition(
                $"services mount volume {request.Volume} together with {volumes.Count - 1} others, and at most {MaxVolumesPerMove} can "
                + "move together; remove those services, and move the volumes one by one");
        }
        VolumeOperation operation = VolumeChecks.NewOperation(tx, volumes, now);
        operation.NodeId = source;
        var tasks = new VolumeTasks(tx, operation);
        tasks.CheckPinned();
        string subject = $"{(volumes.Count == 1 ? "volume" : "volumes")} {string.Join(", ", volumes)}";
        operation.TargetNodeId = Choose(operation, subject, [.. tasks.Next], advice: drain is null ? "" : DrainAdvice);
        operation.Description = $"move of {subject} to {VolumeChecks.NameOf(tx, operation.TargetNodeId)}";
        return StoredOperations.Add(
            tx, new() { Operation = operation, Move = new(request) { NodeId = operation.TargetNodeId }, Drain = drain });
    }

    private string Choose(VolumeOperation move, string subject, List<SwarmTask> tasks, string advice)
    {
        List<string> reasons = [];
        foreach (NodeState node in nodes.Where(n => n.Node.Id != move.NodeId).OrderBy(static n => n.ActiveTasks))
        {
            // The scheduler learns of a node's return up to a few seconds after the store.
            node.Refresh(tx.Get<Node>(node.Node.Id) ?? node.Node);
            if ((VolumeChecks.WhyNotTarget(tx, node.Node, move.Volumes) ?? TryPlace(tasks, node.Copy())) is not { } reason)
            {
                _ = TryPlace(tasks, node);
                return node.Node.Id;
            }
            reasons.Add($"to {VolumeChecks.NameOf(tx, node.Node.Id)}: {reason}");
        }
        throw Refusal.Precondition(
            $"cannot move {subject} {string.Join("; nor ", reasons.Take(MaxReasonsShown).DefaultIfEmpty("without another node"))}{advice}");
    }

    // The successors have the present spec of their services. Returns why one does not fit, or null.
    private string? TryPlace(List<SwarmTask> tasks, NodeState node)
    {
        foreach (SwarmTask task in tasks)
        {
            Service service = tx.Get<Service>(task.ServiceId)!;
            if (HostBinds.NodeOf(service.Spec) is { } bound && bound != node.Node.Id)
            {
                return $"task {ObjectNames.ServiceAndSlot(task)} also binds a directory of node {VolumeChecks.NameOf(tx, bound)}";
            }
            var required = TaskRequirements.Of(service, ServiceNetworks.Of(tx, service.Spec));
            if (Feasibility.FirstFailure(required, node) is not FeasibilityFilters.None and var failure)
            {
                return $"it cannot run task {ObjectNames.ServiceAndSlot(task)} ({NoSuitableNode.Of(failure)})";
            }
            node.Put(ObjectNames.ServiceAndSlot(task), required, node.ChooseGeneric(required));
        }
        return null;
    }
}
