using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Tasks;

namespace Swarmctl.Services;

/// <summary><c>swarmctl service rebalance</c></summary>
internal static class RebalanceCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "print the planned moves without applying them" };
    private static readonly Option<bool> Detach = FollowFlags.DetachUntil("the moved tasks run");

    public static Command Make() => CommandFactory.Make(
        "rebalance",
        "Spread a service's tasks evenly over the nodes, using its update settings",
        RunAsync,
        Words,
        DryRun,
        Detach,
        FollowFlags.Timeout);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s, Detach);
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        string name = service.Spec.Annotations.Name;
        RebalanceServiceResponse plan = await RequestAsync(s, service.Id, ct);
        if (s.Json)
        {
            s.WriteJson(plan);
        }
        else if (plan.Moves.Count == 0)
        {
            s.Output.WriteLine($"No task of {name} can move: no eligible node runs at least 2 fewer of its tasks.");
        }
        else
        {
            await WriteTableAsync(s, plan, ct);
        }

        if (wait is { } timeout && plan.StartedAt is { } since)
        {
            HashSet<string> ids = [.. plan.Moves.Select(static m => m.TaskId)];
            var ofService = new ListTasksRequest { Filters = new() { ServiceIds = { service.Id } } };
            IEnumerable<MovedTask> moves =
                from task in (await s.Control.ListTasksAsync(ofService, cancellationToken: ct)).Tasks
                where ids.Contains(task.Id)
                select new MovedTask(task, MoveKind.Rebalance, since);
            await new MoveProgress(s, moves).FollowAsync(timeout, $"{name} is rebalanced", ct);
        }
    }

    private static async Task<RebalanceServiceResponse> RequestAsync(Session s, string serviceId, CancellationToken ct)
    {
        try
        {
            return await new Moves.MovesClient(s.Connection.Invoker)
                .RebalanceServiceAsync(new() { ServiceId = serviceId, DryRun = s.Flags.GetValue(DryRun) }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "the leader does not support rebalancing: upgrade it, or replace all tasks with 'swarmctl service update --force'");
        }
    }

    private static async Task WriteTableAsync(Session s, RebalanceServiceResponse plan, CancellationToken ct)
    {
        var names = (await s.Names.CurrentNodesAsync(ct))
            .ToDictionary(static n => n.Id, static n => OneLine.Of(ObjectNames.Of(n)));
        TabText table = TabText.ForList().Header("Task", "From", "To");
        foreach (PlannedMove move in plan.Moves)
        {
            table.Line(
                $"{move.Name}\t{names.GetValueOrDefault(move.FromNodeId, move.FromNodeId)}\t"
                + names.GetValueOrDefault(move.ToNodeId, move.ToNodeId));
        }
        s.Output.Write(table);
    }
}
