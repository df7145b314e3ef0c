using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary><c>swarmctl stack history</c></summary>
internal static class StackHistoryCommand
{
    public static Command Make() => CommandFactory.Make(
        "history", "List the last deployments of a stack, newest first", RunAsync, [ComposeFlags.Name, .. ComposeFlags.ForName]);

    /// <summary>The deployment that a rollback returns to. An earlier leader, which would ignore the number, has kept none.</summary>
    /// <param name="wanted">Null for the default.</param>
    public static async Task<ulong> RollbackTargetAsync(Session s, string name, ulong? wanted, CancellationToken ct)
    {
        StackHistory history = await StackCalls.CallAsync(s, client => client.HistoryAsync(new() { Name = name }, cancellationToken: ct));
        if (wanted is { } number)
        {
            return history.Deployments.Any(d => d.Number == number && d.IsKept)
                ? number
                : throw new UserException(StackRollback.NotKept(name, number));
        }
        return history.RollbackTarget > 0 ? history.RollbackTarget : throw new UserException(
            $"stack {name} has kept no deployment that succeeded before its latest change; choose one of swarmctl stack history {name} "
            + "with --to, or deploy an earlier file");
    }

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        var request = new GetStackRequest { Name = ComposeFlags.NameOf(s) };
        StackHistory history = await StackCalls.CallAsync(s, client => client.HistoryAsync(request, cancellationToken: ct));
        if (s.Json)
        {
            s.WriteJson(history.Deployments);
            return;
        }
        TabText table = TabText.ForList().Header("Deployment", "Started", "Author", "State", "Details");
        foreach (Deployment deployment in history.Deployments)
        {
            table.Line(
                $"{deployment.Number}\t{HumanTime.Ago(deployment.StartedAt, s.Now)}\t{OneLine.Of(deployment.Author)}\t"
                + $"{deployment.State.ToString().ToLowerInvariant()}\t{OneLine.Of(deployment.Message)}");
            IEnumerable<string> more = deployment.MoreChanges > 0 ? [$"and {deployment.MoreChanges} more"] : [];
            IEnumerable<string> rollback = deployment.RollbackOf > 0 ? [$"rollback to deployment {deployment.RollbackOf}"] : [];
            foreach (string line in rollback.Concat(deployment.Changes.SelectMany(Lines)).Concat(more))
            {
                table.Line($"\t\t\t\t{line}");
            }
        }
        s.Output.Write(table);
    }

    private static IEnumerable<string> Lines(PlannedObject changed) => changed.Plan.Changes.Select(static c => $"  {ChangeText.Of(c)}")
        .Prepend(OneLine.Of($"{changed.Action.ToString().ToLowerInvariant()} {changed.Kind} {changed.Plan.Name}"));
}
