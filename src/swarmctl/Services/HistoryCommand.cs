using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Services;

/// <summary><c>swarmctl service history</c></summary>
internal static class HistoryCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");

    public static Command Make() =>
        CommandFactory.Make("history", "Show the changes and failures of a service, newest first", RunAsync, Words);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        HistoryRows history = await ReadAsync(s, service.Id, ct);
        if (s.Json)
        {
            s.WriteJson(history);
            return;
        }
        TabText table = TabText.ForList().Header("When", "What");
        foreach (HistoryRow row in history.Rows)
        {
            table.Line($"{HumanTime.Ago(row.LastAt ?? row.At, s.Now)}\t{OneLine.Of(row.Summary)}");
            foreach (FieldChange change in row.Changes)
            {
                table.Line($"\t  {ChangeText.Of(change)}");
            }
        }
        s.Output.Write(table);
        if (history.Rows is not [.., { Kind: HistoryRow.Types.Kind.ServiceCreated }])
        {
            s.Output.WriteLine("Earlier changes are not retained.");
        }
    }

    // A manager keeps fewer rows about a service than a page has.
    private static async Task<HistoryRows> ReadAsync(Session s, string serviceId, CancellationToken ct)
    {
        try
        {
            return await new Lists.ListsClient(s.Connection.Invoker)
                .HistoryAsync(new() { ServiceId = serviceId, Limit = Paging.MaxLimit }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("the leader keeps no history: it runs Docker or an earlier release of Skep; try swarmctl service ps");
        }
    }
}
