using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Events;

/// <summary><c>swarmctl events</c>: the history that the console shows, oldest first.</summary>
internal static class EventsCommand
{
    private const int DefaultLimit = 50;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private static readonly Option<bool> Follow = new("--follow", "-f") { Description = "Keep printing new events" };
    private static readonly Option<string> Service = CommonFlags.Text("--service", "Show only the events of this service");
    private static readonly Option<string> Node = CommonFlags.Text("--node", "Show only the events of this node");
    private static readonly Option<ulong> Limit =
        CommonFlags.Count("--limit", $"How many past events to show, up to {Paging.MaxLimit} (default {DefaultLimit})");

    public static Command Make() => CommandFactory.Make(
        "events", "Show changes and failures of services and nodes", RunAsync, Follow, Service, Node, Limit);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        ulong limit = s.Has(Limit) ? s.Flags.GetValue(Limit) : DefaultLimit;
        if (limit > Paging.MaxLimit)
        {
            throw new UserException($"invalid argument \"{limit}\" for --limit: expected at most {Paging.MaxLimit}");
        }
        var request = new HistoryRequest
        {
            ServiceId = s.Flags.GetValue(Service) is { } service ? (await s.ServiceAsync(service, ct)).Id : "",
            NodeId = s.Flags.GetValue(Node) is { } node ? (await s.NodeAsync(node, ct)).Id : "",
            Limit = Paging.MaxLimit,
        };
        var client = new Lists.ListsClient(s.Connection.Invoker);
        var cursor = new EventCursor();
        Write(s, cursor.Advance(await ReadAsync()).TakeLast((int)limit));

        s.Connection.Retries = true;
        while (s.Flags.GetValue(Follow))
        {
            await Task.Delay(PollInterval, s.Time, ct);
            try
            {
                HistoryRows page = await ReadAsync();
                List<HistoryRow> rows = cursor.Advance(page);
                if (rows.Count == page.Rows.Count && page.Total > rows.Count)
                {
                    s.Errors.WriteLine($"Warning: more than {rows.Count} events happened at once, and the older ones are left out");
                }
                Write(s, rows);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                s.Around.Warn($"{ControlConnection.Unreachable(e, s.Connection.Socket) ?? e.Status.Detail}; trying again");
            }
        }

        Task<HistoryRows> ReadAsync() => client.HistoryAsync(request, cancellationToken: ct).OrUnsupportedAsync();
    }

    private static void Write(Session s, IEnumerable<HistoryRow> rows)
    {
        foreach (HistoryRow row in rows)
        {
            s.Output.WriteLine(s.Json ? JsonText.Of(row) : Format(row));
        }
        s.Output.Flush();
    }

    private static string Format(HistoryRow row)
    {
        string time = EventCursor.TimeOf(row).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        string subject = row.ServiceId.Length > 0 ? $"service {row.ServiceName}" : $"node {row.NodeName}";
        string author = row.Author.Length > 0 ? $", by {row.Author}" : "";
        return OneLine.Of($"{time} {subject}: {row.Summary}{author}");
    }
}
