using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Volumes;

namespace Swarmctl.Stacks;

/// <summary><c>stack restore</c>. The leader carries it out, and the command only follows.</summary>
internal static class RestoreStackCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("STACK");
    private static readonly Option<string> Snapshot = CommonFlags.Text("--snapshot", "ID of the backup (default: the latest)", "id");
    private static readonly Option<string> As = CommonFlags.Text(
        "--as", "Restore it under this name, as a drill that is cut off from the original and from the outside", "name");
    private static readonly Option<string[]> With = CommonFlags.List(
        "--with", "What a drill gets nevertheless: routes, ports, schedules, networks, outbound, uses, host or topics");
    private static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Stop the stack, and replace its services, volumes and topics. The earlier data is kept under other names",
    };
    private static readonly Option<string> Node = CommonFlags.Text(
        "--node", "Node for new volumes (default: the one with the former host name, or any that fits)", "node");
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Show the plan, and change nothing" };
    private static readonly Option<bool> Abandon = new("--abandon")
    {
        Description = "Accept the data as a failed restore has left it, so that the stack can be started and deployed again",
    };

    public static Command Make() => CommandFactory.Make(
        "restore", "Restore a stack from a backup, in any cluster; completed jobs do not run again", RunAsync,
        Name, BackupStackCommands.Source, BackupFlags.PassphraseFile, Snapshot, As, With, Replace, Node, DryRun, Abandon);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        if (s.Flags.GetValue(Abandon))
        {
            await AbandonAsync(s, ct);
            return;
        }
        var asked = new RestoreStackRequest
        {
            From = BackupStackCommands.SourceOf(s, s.One(Name, "expected the name of the stack that was backed up")),
            Snapshot = BackupFlags.TextOf(s, Snapshot),
            As = BackupFlags.TextOf(s, As),
            With = { s.Values(With) },
            Replace = s.Flags.GetValue(Replace),
            NodeId = await BackupFlags.NodeIdAsync(s, Node, ct),
            DryRun = s.Flags.GetValue(DryRun),
        };
        TextWriter output = s.Json ? TextWriter.Null : s.Output;
        PreparedRestore prepared = await BackupStackCommands.CallAsync(s, (c, options) => c.PrepareRestoreAsync(asked, options), ct);
        StackSpec stack = prepared.Request.Deploy.Stack;
        output.WriteLine(
            $"Backup {prepared.Snapshot.Id[..8]} of stack {asked.From.Stack}, from {prepared.Snapshot.CreatedAt.ToDateTimeOffset():u}");
        BackupStackCommands.WriteNeeds(output, prepared.Needs);
        await output.FlushAsync(ct);
        prepared.Warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning)));

        RestoreStackResponse response =
            await BackupStackCommands.CallAsync(s, (c, options) => c.RestoreAsync(prepared.Request, options), ct);
        PlanText.WriteProblems(s, stack, response.Plan);
        if (s.HasFailed)
        {
            s.Fail($"stack {stack.Name} was not restored, and nothing was changed");
        }
        else
        {
            WritePlan(output, stack.Name, response);
            await output.FlushAsync(ct);
            await FollowAsync(s, stack.Name, response, ct);
        }
        if (s.Json)
        {
            s.WriteJson(response);
        }
    }

    private static async Task AbandonAsync(Session s, CancellationToken ct)
    {
        BackupFlags.Refuse(
            s, $"to {Abandon.Name}", BackupStackCommands.Source, BackupFlags.PassphraseFile, Snapshot, As, With, Replace, Node, DryRun);
        var request = new GetStackRequest { Name = s.One(Name, "expected the name of the stack") };
        IncompleteRestore ended = await BackupStackCommands.CallAsync(s, (c, options) => c.AbandonRestoreAsync(request, options), ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(ended) : $"Stack {ended.Stack} can be started and deployed again.");
    }

    // The plan was made before the images and volumes exist, so only its objects are shown.
    private static void WritePlan(TextWriter output, string stack, RestoreStackResponse response)
    {
        output.WriteLine($"Plan for stack {stack}:");
        foreach (RestoredVolume volume in response.Volumes)
        {
            string node = volume.NodeName.Length > 0 ? $" on {OneLine.Of(volume.NodeName)}" : "";
            string name = $"{volume.Name} ({ByteSizes.Format((long)volume.SizeBytes)}){node}";
            Line(volume.Replaces ? "replace" : "restore", volume.IsDirectory ? "path" : "volume", name);
        }
        response.Topics.ToList().ForEach(topic => Line("restore", "topic", topic));
        foreach (PlannedObject planned in response.Plan.Objects.Where(static o => o.Action != PlannedObject.Types.Action.None))
        {
            Line(WireNames.Of(planned.Action).ToLowerInvariant(), planned.Kind, planned.Plan.Name);
        }

        void Line(string action, string kind, string name) => output.WriteLine($"  {action,-7}  {kind,-7}  {OneLine.Of(name)}");
    }

    private static async Task FollowAsync(Session s, string stack, RestoreStackResponse response, CancellationToken ct)
    {
        if (response.Operation is null)
        {
            return;
        }
        response.Operation = await OperationCalls.FollowAsync(s, response.Operation, ct, BackupStackCommands.ReaderOf(s, stack));
        if (!s.HasFailed)
        {
            GetStackResponse present = await StackCalls.CallAsync(s, c => c.GetAsync(new() { Name = stack }, cancellationToken: ct));
            await DeployCommand.FinishAsync(s, stack, present.Deployment, ct);
        }
    }
}
