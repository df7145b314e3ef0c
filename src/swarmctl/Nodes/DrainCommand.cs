using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Tasks;
using Swarmctl.Volumes;
using Swarmctl.Why;

namespace Swarmctl.Nodes;

/// <summary><c>swarmctl node drain</c></summary>
internal static class DrainCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("node ID");
    private static readonly Option<string> Deadline = CommonFlags.Text(
        "--deadline", "Stop the tasks that have not moved after this time (default 10m; 0 stops all immediately)", "duration");
    private static readonly Option<bool> Detach = FollowFlags.DetachUntil("the node's tasks have stopped and their replacements run");
    private static readonly Option<bool> MoveVolumes = new("--move-volumes")
    {
        Description = "First move the node's volumes to other nodes; waits for the moves unless --detach is given",
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Show where the tasks would fit, and change nothing" };

    public static Command Make() =>
        CommandFactory.Make("drain", "Drain a node", RunAsync, Words, Deadline, MoveVolumes, DryRun, Detach, FollowFlags.Timeout);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s, Detach);
        var request = new DrainNodeRequest { Deadline = s.Has(Deadline) ? CommonFlags.Duration(s, Deadline) : null };
        Node node = await s.NodeAsync(s.One(Words, "node ID missing"), ct);
        if (s.Flags.GetValue(DryRun))
        {
            await PreviewAsync(s, node.Id, ct);
            return;
        }
        request.NodeId = node.Id;
        bool isDrained = node.Spec.Availability == NodeSpec.Types.Availability.Drain;
        if (s.Flags.GetValue(MoveVolumes))
        {
            // The leader drains the node after the last move, also without this command.
            Warn(s, (await PredictAsync(s, node.Id, ct)).Warnings);
            if (!await EvacuateAsync(s, request, detaches: s.Has(Detach) && wait is null, ct))
            {
                return;
            }
        }
        else if (isDrained && request.Deadline is null && wait is null)
        {
            throw new UserException(NodeCommands.AlreadySet);
        }

        DrainNodeResponse drain = await DrainAsync(s, request, isDrained, ct);
        string name = ObjectNames.Of(node);
        foreach (TiedTask tied in drain.TiedTasks)
        {
            string data = string.Join(", ", tied.Volumes.Select(WrittenData.Describe));
            s.Around.Warn(OneLine.Of(
                $"{tied.Name} is pinned to {data} on {name}: it stops without a replacement, and "
                + $"starts again after 'swarmctl node activate {name}'"));
        }
        Warn(s, s.Flags.GetValue(MoveVolumes) ? [] : drain.Warnings);
        if (s.Json)
        {
            s.WriteJson(drain);
        }

        if (wait is { } timeout)
        {
            IEnumerable<MovedTask> moves = await MovesAsync(s, node.Id, drain, ct);
            await new MoveProgress(s, moves).FollowAsync(timeout, $"{OneLine.Of(name)} is drained", ct);
        }
    }

    private static async Task PreviewAsync(Session s, string nodeId, CancellationToken ct)
    {
        if (s.Flags.GetValue(MoveVolumes))
        {
            throw new UserException(
                "--dry-run cannot be combined with --move-volumes: use it alone to list the tasks that are pinned to the node's volumes");
        }
        NodeLoss loss = await PredictAsync(s, nodeId, ct);
        s.WriteList(loss.Tasks, ["Task", "Outcome", "Node or Reason"], static t => [t.Name, WireNames.Of(t.Outcome), t.Detail]);
        Warn(s, loss.Warnings);
        if (loss.StrandedTasks > 0)
        {
            s.Fail($"{UserText.Count(loss.StrandedTasks, "task")} would be left without a node, and {loss.MovedTasks} would move");
        }
    }

    private static async Task<NodeLoss> PredictAsync(Session s, string nodeId, CancellationToken ct) =>
        (await WhyCommands.Client(s).NodeLossAsync(new() { NodeId = nodeId }, cancellationToken: ct).OrUnsupportedAsync()).Nodes[0];

    private static void Warn(Session s, IEnumerable<string> warnings)
    {
        foreach (string warning in warnings)
        {
            s.Around.Warn(OneLine.Of(warning));
        }
    }

    // Returns whether the node is drained.
    private static async Task<bool> EvacuateAsync(Session s, DrainNodeRequest drain, bool detaches, CancellationToken ct)
    {
        var request = new EvacuateNodeRequest { NodeId = drain.NodeId, Deadline = drain.Deadline };
        VolumeOperationList moves = await OperationCalls.CallAsync(s, (c, options) => c.EvacuateAsync(request, options), ct);
        if (detaches)
        {
            s.Output.Write(s.Json ? JsonText.Of(moves) + "\n" : string.Concat(moves.Operations.Select(static move => move.Id + "\n")));
            return false;
        }
        foreach (VolumeOperation move in moves.Operations)
        {
            await OperationCalls.FollowAsync(s, move, ct);
        }
        if (!s.HasFailed && (await s.NodeAsync(drain.NodeId, ct)).Spec.Availability != NodeSpec.Types.Availability.Drain)
        {
            s.Fail("the node is not drained; run this command again");
        }
        return !s.HasFailed;
    }

    private static async Task<IEnumerable<MovedTask>> MovesAsync(Session s, string nodeId, DrainNodeResponse drain, CancellationToken ct)
    {
        HashSet<string> tied = [.. drain.TiedTasks.Select(static t => t.TaskId)];
        return
            from task in (await s.Control.ListTasksAsync(new() { Filters = new() { NodeIds = { nodeId } } }, cancellationToken: ct)).Tasks
            where task.Spec?.Attachment is null
            where MovedTask.IsLive(task) || (drain.StartedAt is { } since && task.Meta.UpdatedAt >= since)
            let onlyStops = tied.Contains(task.Id) || task.Slot == 0 || task.JobIteration is not null
            select new MovedTask(task, onlyStops ? MoveKind.Stop : MoveKind.Drain, drain.StartedAt);
    }

    // Docker's managers and those of earlier releases do not know the call, and stop all tasks immediately.
    private static async Task<DrainNodeResponse> DrainAsync(Session s, DrainNodeRequest request, bool isDrained, CancellationToken ct)
    {
        try
        {
            return await new Moves.MovesClient(s.Connection.Invoker).DrainNodeAsync(request, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            if (GoDuration.ToNanoseconds(request.Deadline) != 0)
            {
                throw new UserException(
                    "the leader does not support --deadline, and would stop all tasks of the node immediately: upgrade it, or "
                    + "drain without the flag");
            }
        }
        if (!isDrained)
        {
            await NodeCommands.ChangeAsync(s, request.NodeId, static n => n.Availability = NodeSpec.Types.Availability.Drain, ct);
        }
        return new();
    }
}
