using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.Alerts.AlertsClient;

namespace Swarmctl.Alerts;

/// <summary><c>swarmctl alert …</c> and <c>swarmctl incident …</c></summary>
internal static class AlertCommands
{
    private static readonly Argument<string[]> NameAndUrl = CommandFactory.Words("NAME [URL]");
    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME");
    private static readonly Option<string> Type = CommonFlags.Text("--type", "Form of messages: webhook (default), slack or alertmanager");
    private static readonly Option<string> UrlFile = CommonFlags.Text("--url-file", "File with the URL, - for standard input");
    private static readonly Option<bool> WithEnded = new("--all", "-a") { Description = "Also show those that have ended" };

    public static Command Receivers() => CommandFactory.Group(
        "alert", "Manage the receivers of alerts",
        CommandFactory.Make("add", "Add a receiver, and print a webhook's signing secret", AddAsync, NameAndUrl, Type, UrlFile),
        CommandFactory.Make("ls", "List receivers with the state of their deliveries", ListAsync),
        RemoveCommand.Make("Remove receivers", Name, "receiver name missing", RemoveAsync),
        CommandFactory.Make("test", "Send a test message to a receiver", TestAsync, Name));

    public static Command Incidents() => CommandFactory.Group(
        "incident", "Show the problems that cause alerts", CommandFactory.Make("ls", "List open incidents", IncidentsAsync, WithEnded));

    private static async Task AddAsync(Session s, CancellationToken ct)
    {
        int count = s.Has(UrlFile) ? 1 : 2;
        string[] words = s.Words(NameAndUrl, count, count, "NAME URL, or NAME --url-file FILE");
        string type = s.Has(Type) ? Choice.Of(s, Type, "webhook", "slack", "alertmanager") : "webhook";
        var request = new AddReceiverRequest
        {
            Name = words[0],
            Url = s.Flags.GetValue(UrlFile) is { } file ? PasswordFile.Read(file, UrlFile.Name) : words[1],
            Type = Enum.Parse<AlertReceiver.Types.Type>(type, ignoreCase: true),
        };
        AddReceiverResponse added = await ClientOf(s).AddReceiverAsync(request, cancellationToken: ct).OrUnsupportedAsync();
        s.Output.WriteLine(s.Json ? JsonText.Of(added) : type == "webhook" ? added.SigningSecret : request.Name);
    }

    private static async Task ListAsync(Session s, CancellationToken ct) => s.WriteList(
        (await ClientOf(s).ListReceiversAsync(new(), cancellationToken: ct).OrUnsupportedAsync()).Receivers,
        ["Name", "Type", "Address", "Pending", "Error"],
        static r => [r.Name, r.Type.ToString().ToLowerInvariant(), r.Origin, $"{r.Pending}", r.Error]);

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        await ClientOf(s).RemoveReceiverAsync(new() { Name = name }, cancellationToken: ct).OrUnsupportedAsync();
        return name;
    }

    private static async Task TestAsync(Session s, CancellationToken ct)
    {
        var request = new ReceiverRequest { Name = s.One(Name, "receiver name missing") };
        await ClientOf(s).TestReceiverAsync(request, cancellationToken: ct).OrUnsupportedAsync();
        s.Output.WriteLine(s.Json ? JsonText.Of(request) : $"{request.Name} has accepted the test message");
    }

    private static async Task IncidentsAsync(Session s, CancellationToken ct)
    {
        var request = new ListIncidentsRequest { WithEnded = s.Flags.GetValue(WithEnded) };
        s.WriteList(
            (await ClientOf(s).ListIncidentsAsync(request, cancellationToken: ct).OrUnsupportedAsync()).Incidents,
            ["ID", "Kind", "Subject", "Started", "Ended", "Summary"],
            i => [i.Id, i.Kind, i.Subject, HumanTime.Ago(i.StartedAt, s.Now), HumanTime.Ago(i.EndedAt, s.Now), SummaryOf(i)]);

        static string SummaryOf(Incident i) => i.Severity == ProblemSeverity.Critical ? $"{i.Summary} (critical)" : i.Summary;
    }

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
