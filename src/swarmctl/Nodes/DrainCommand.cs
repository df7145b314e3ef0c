using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Tasks;

namespace Swarmctl.Nodes;

/// <summary><c>swarmctl node drain</c></summary>
internal static class DrainCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("node ID");
    private static readonly Option<string> Deadline = CommonFlags.Text(
        "--deadline", "Stop the tasks that have not moved after this time (default 10m; 0 stops all immediately)", "duration");
    private static readonly Option<bool> Detach = FollowFlags.DetachUntil("the node's tasks have stopped and their replacements run");

    public static Command Make() => CommandFactory.Make("drain", "Drain a node", RunAsync, Words, Deadline, Detach, FollowFlags.Timeout);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s, Detach);
        var request = new DrainNodeRequest { Deadline = s.Has(Deadline) ? CommonFlags.Duration(s, Deadline) : null };
        Node node = await s.NodeAsync(s.One(Words, "node ID missing"), ct);
        request.NodeId = node.Id;
        bool isDrained = node.Spec.Availability == NodeSpec.Types.Availability.Drain;
        if (isDrained && request.Deadline is null && wait is null)
        {
            throw new UserException(NodeCommands.AlreadySet);
        }

        DrainNodeResponse drain = await DrainAsync(s, request, isDrained, ct);
        string name = ObjectNames.Of(node);
        foreach (TiedTask tied in drain.TiedTasks)
        {
            s.Around.Warn(OneLine.Of(
                $"{tied.Name} is pinned to volume {string.Join(", ", tied.Volumes)} on {name}: it stops without a replacement, and "
                + $"starts again after 'swarmctl node activate {name}'"));
        }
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

    private static async Task<IEnumerable<MovedTask>> MovesAsync(Session s, string nodeId, DrainNodeResponse drain, CancellationToken ct)
    {
        HashSet<string> tied = [.. drain.TiedTasks.Select(static t => t.TaskId)];
        return
            from task in (await s.Control.ListTasksAsync(new() { Filters = new() { NodeIds = { nodeId } } }, cancellationToken: ct)).Tasks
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
