using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Manager.Scheduling;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using UpdateState = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Drains;

/// <summary>Starts drains and rebalances.</summary>
public sealed partial class MovesService(ClusterStore store, SharedFleet fleet, TimeProvider time, ILogger<MovesService> logger)
    : V1.Moves.MovesBase
{
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromDays(30);

    public override async Task<DrainNodeResponse> DrainNode(DrainNodeRequest request, ServerCallContext context)
    {
        TimeSpan? timeLeft = TimeLeftOf(request.Deadline);
        var response = new DrainNodeResponse();
        await store.WriteAsync(tx => response = Drain(tx, request.NodeId, timeLeft, time.GetUtcNow()));
        LogDrain(logger, request.NodeId, response.Deadline, response.TiedTasks.Count);
        return response;
    }

    public override async Task<RebalanceServiceResponse> RebalanceService(RebalanceServiceRequest request, ServerCallContext context)
    {
        ServiceSnapshot snapshot = store.Read(view => ServiceSnapshot.Of(request.ServiceId, view, null));
        Service service = snapshot.Service ?? throw Refusal.NotFound($"service {UserText.Short(request.ServiceId)} not found");
        CheckRebalance(snapshot, service);
        List<SwarmTask> running = [.. snapshot.Tasks.Where(static t => t.IsWanted() && t.Observed() == TaskState.Running)];
        List<NodeState> nodes = fleet.Read(f => f.Nodes.Select(n => n.CopyFor(service.Id, [])).ToList());
        List<PlannedMove> moves = RebalancePlanner.Plan(service, running, nodes);
        if (request.DryRun || moves.Count == 0)
        {
            return new() { Moves = { moves } };
        }

        var rebalance = new StoredRebalance
        {
            StartedAt = time.GetUtcNow().ToTimestamp(),
            Targets = { moves.ToDictionary(static m => m.TaskId, static m => m.ToNodeId) },
        };
        await store.WriteAsync(tx => StoredMoves.Rebalances.Put(tx, service.Id, rebalance));
        LogRebalance(logger, service.Spec.Annotations.Name, moves.Count);
        return new() { Moves = { moves }, StartedAt = rebalance.StartedAt };
    }

    internal static TimeSpan? TimeLeftOf(Duration? deadline) => deadline switch
    {
        null => null,
        { Seconds: >= 0, Nanos: >= 0 and < 1_000_000_000 } given when given.Seconds <= MaxDeadline.TotalSeconds => given.ToTimeSpan(),
        _ => throw Refusal.Invalid($"the drain deadline is out of range: expected 0 to {MaxDeadline.TotalHours}h"),
    };

    internal static DrainNodeResponse Drain(WriteTransaction tx, string nodeId, TimeSpan? timeLeft, DateTimeOffset now)
    {
        Node stored = tx.Get<Node>(nodeId) ?? throw Refusal.NotFound($"node {UserText.Short(nodeId)} not found");
        StoredDrain? drain = null;
        if (StoredMoves.IsDrained(stored))
        {
            drain = StoredMoves.Drains.Find(tx, nodeId) ?? new() { StartedAt = now.ToTimestamp(), Deadline = now.ToTimestamp() };
        }
        else
        {
            Node node = stored.Clone();
            (node.Spec ??= new()).Availability = NodeSpec.Types.Availability.Drain;
            tx.Update(node);
        }
        if (drain is null || timeLeft is not null)
        {
            drain ??= new() { StartedAt = now.ToTimestamp() };
            drain.Deadline = (now + (timeLeft ?? StoredMoves.DefaultDeadline)).ToTimestamp();
            StoredMoves.Drains.Put(tx, nodeId, drain);
        }

        IEnumerable<TiedTask> tied =
            from task in tx.TasksByNode(nodeId)
            where task.IsWanted() && !task.HasEnded()
            let volumes = tx.Get<Service>(task.ServiceId) is { } service ? LocalVolumes.DataOf(service, task) : []
            where volumes.Count > 0
            select new TiedTask { TaskId = task.Id, Name = ObjectNames.ServiceAndSlot(task), Volumes = { volumes } };
        return new()
        {
            StartedAt = drain.StartedAt,
            Deadline = drain.Deadline,
            TiedTasks = { tied.OrderBy(static t => t.Name, StringComparer.Ordinal) },
            Warnings = { DataNotes.OfDrain(tx, nodeId) },
        };
    }

    private static void CheckRebalance(ServiceSnapshot snapshot, Service service)
    {
        string name = service.Spec.Annotations.Name;
        if (service.Spec.Replicated is null)
        {
            throw Refusal.Precondition($"{name} is {ObjectNames.ModeOf(service.Spec)}: only replicated services can be rebalanced");
        }
        if (service.HasUnfinishedUpdate())
        {
            throw Refusal.Precondition($"an update of {name} is not complete: wait for it or roll it back, and then rebalance");
        }
        if (snapshot.Tasks.Where(static t => t.IsWanted()).CountBy(static t => t.Slot).Any(static slot => slot.Value > 1))
        {
            throw Refusal.Precondition($"tasks of {name} are being replaced: rebalance when 'swarmctl service why {name}' shows none");
        }
    }

    [LoggerMessage(
        EventId = 1301,
        Level = LogLevel.Information,
        Message = "Draining node {NodeId} with deadline {Deadline}; {Tied} tasks are pinned to its volumes and stop immediately")]
    private static partial void LogDrain(ILogger logger, string nodeId, Timestamp deadline, int tied);

    [LoggerMessage(EventId = 1302, Level = LogLevel.Information, Message = "Rebalancing service {Service}: moving {Count} tasks")]
    private static partial void LogRebalance(ILogger logger, string service, int count);
}
