using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary><c>stack grant</c>, <c>revoke</c>, <c>grants</c>, <c>share</c> and <c>unshare</c>.</summary>
internal static class GrantCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("STACK GRANT...");
    private static readonly Argument<string[]> Teams = CommandFactory.Words("STACK KEY=VALUE...");
    private static readonly Option<string> Owner = CommonFlags.Text(
        "--owner", "The label of the team that is to own the stack, if it has no owner yet", "key=value");
    private static readonly Option<bool> All = new("--all")
    {
        Description = "Revoke all grants, and end the stack's ownership of its name and volumes. No data is deleted",
    };

    public static Command Grant() => CommandFactory.Make(
        "grant", "Allow a stack's operators an option that needs a role for the whole cluster", GrantAsync, Words, Owner);

    public static Command Revoke() => CommandFactory.Make(
        "revoke", "Revoke grants of a stack. Services that use them keep running", RevokeAsync, Words, All);

    public static Command List() => CommandFactory.Make(
        "grants", "Show the owner, the volumes and the grants of a stack", ListAsync, [ComposeFlags.Name, .. ComposeFlags.ForName]);

    public static Command Share() => CommandFactory.Make(
        "share", "Allow teams to use the networks and secrets that a stack exports", (s, ct) => ShareAsync(s, adds: true, ct), Teams);

    public static Command Unshare() => CommandFactory.Make(
        "unshare", "Stop sharing a stack with teams. Their services keep running, and keep what they know",
        (s, ct) => ShareAsync(s, adds: false, ct), Teams);

    private static async Task ShareAsync(Session s, bool adds, CancellationToken ct)
    {
        string[] words = s.Words(Teams, 2, int.MaxValue, "STACK KEY=VALUE...");
        var request = new ShareStackRequest { Name = words[0] };
        (adds ? request.Add : request.Remove).Add(words[1..]);
        Write(s, await StackCalls.CallNewAsync(s, client => client.ShareAsync(request, cancellationToken: ct)));
    }

    private static Task GrantAsync(Session s, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(s.Flags, Words, s.Has(Owner) ? 1 : 2, int.MaxValue, "[--owner KEY=VALUE] STACK GRANT...");
        return ChangeAsync(s, new() { Name = words[0], Add = { words[1..] }, Owner = s.Flags.GetValue(Owner) ?? "" }, ct);
    }

    private static Task RevokeAsync(Session s, CancellationToken ct)
    {
        bool isAll = s.Flags.GetValue(All);
        string[] words = CommandFactory.Given(s.Flags, Words, isAll ? 1 : 2, isAll ? 1 : int.MaxValue, "STACK GRANT..., or --all STACK");
        return ChangeAsync(s, new() { Name = words[0], Revoke = { words[1..] }, RevokeAll = isAll }, ct);
    }

    private static async Task ChangeAsync(Session s, GrantStackRequest request, CancellationToken ct) =>
        Write(s, await StackCalls.CallNewAsync(s, client => client.GrantAsync(request, cancellationToken: ct)));

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        var request = new GetStackRequest { Name = ComposeFlags.NameOf(s) };
        Write(s, await StackCalls.CallNewAsync(s, client => client.GetAccessAsync(request, cancellationToken: ct)));
    }

    private static void Write(Session s, StackAccess stack)
    {
        if (s.Json)
        {
            s.WriteJson(stack);
            return;
        }
        s.Output.WriteLine($"Owner: {(stack.Owner.Length > 0 ? OneLine.Of(stack.Owner) : "none")}");
        WriteList("Volumes", [.. stack.CheckedVolumes.Concat(stack.TrustedVolumes).Order(StringComparer.Ordinal)]);
        WriteList("Grants", [.. stack.Grants]);
        if (stack.SharedWith.Count > 0)
        {
            WriteList("Shared with", [.. stack.SharedWith]);
        }

        void WriteList(string title, List<string> entries)
        {
            s.Output.WriteLine(entries.Count == 0 ? $"{title}: none" : $"{title}:");
            entries.ForEach(entry => s.Output.WriteLine($"  {OneLine.Of(entry)}"));
        }
    }
}
