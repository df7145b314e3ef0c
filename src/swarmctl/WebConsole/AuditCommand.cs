using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.WebConsole;

/// <summary><c>swarmctl audit</c>: who changed what.</summary>
internal static class AuditCommand
{
    private static readonly Argument<string[]> Search = CommandFactory.Words("word...");
    private static readonly Option<ulong> Limit = CommonFlags.Count("--limit", "Number of entries, at most 500 (default 50)");
    private static readonly Option<ulong> Offset = CommonFlags.Count("--offset", "Number of newer entries to skip");

    public static Command Make() => CommandFactory.Make(
        "audit", "Show the audit log, newest first; arguments search users, methods and targets", RunAsync, Search, Limit, Offset);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        var request = new ListAuditRequest
        {
            Search = string.Join(' ', s.Flags.GetValue(Search) ?? []),
            Limit = uint.CreateSaturating(s.Flags.GetValue(Limit)),
            Offset = uint.CreateSaturating(s.Flags.GetValue(Offset)),
        };
        ListAuditResponse list = await new Audit.AuditClient(s.Connection.Invoker).ListAsync(request, cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(list);
            return;
        }
        TabText table = TabText.ForList().Header("When", "Who", "Method", "Target", "Detail", "Error");
        foreach (AuditEntry entry in list.Entries)
        {
            table.Line($"{HumanTime.Ago(entry.Time, s.Now)}\t{entry.Who}\t{entry.Method}\t{entry.Target}\t{entry.Detail}\t{entry.Error}");
        }
        s.Output.Write(table);
        if (list.Total == 0 && request.Search.Length == 0)
        {
            s.Errors.WriteLine("The audit log is empty until a console first starts: swarmd --console, or swarmctl console.");
        }
    }
}
