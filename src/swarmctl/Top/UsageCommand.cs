using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using By = Skep.V1.UsageTopRequest.Types.By;
using Sort = Skep.V1.UsageTopRequest.Types.Sort;

namespace Swarmctl.Top;

/// <summary><c>top</c>: shows the resource usage of services, tasks or nodes, live on a terminal.</summary>
internal static class UsageCommand
{
    private const string CursorHome = "\e[H";
    private const string ClearScreen = "\e[2J";
    private const string ClearRestOfScreen = "\e[J";
    private const string WrapOff = "\e[?7l";
    private const string WrapOn = "\e[?7h";

    // Two for the header, the summary, the status, and one for the cursor.
    private const int LinesBesideRows = 5;

    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly string[] Sorts = ["cpu", "memory", "disk", "network", "name"];

    private static readonly Argument<string[]> Kind = CommandFactory.Words("services|tasks|nodes");
    private static readonly Option<string> SortBy = new("--sort")
    {
        Description = "Sort by cpu, memory, disk, network or name",
        HelpName = "string",
        DefaultValueFactory = _ => "cpu",
        CompletionSources = { Sorts },
    };
    private static readonly Option<string> Service = CommonFlags.Text("--service", "Show the tasks of this service");
    private static readonly Option<string> Node = CommonFlags.Text("--node", "Show the tasks on this node");
    private static readonly Option<ulong> Count = CommonFlags.Count("--count", "Number of rows, 1 to 500 (default: as many as fit)");
    private static readonly Option<bool> Once = new("--once")
    {
        Description = "Print the table once and exit (the default if the output is not a terminal)",
    };

    public static Command Make() => CommandFactory.Make(
        "top", "Show the CPU, memory, disk and network usage of services, tasks or nodes", RunAsync,
        Kind, SortBy, Service, Node, Count, Once);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        UsageTopRequest request = await RequestAsync(s, ct);
        UsageTopResponse top = await QueryAsync(s, request, ct);
        if (s.Json)
        {
            s.WriteJson(top);
        }
        else if (s.Around.IsTerminal() && !s.Flags.GetValue(Once) && s.Around.Variable("TERM") != "dumb")
        {
            await LiveAsync(s, request, top, ct);
        }
        else
        {
            s.Output.Write(Table(s, request, top));
            if (top.Total > top.Rows.Count && !s.Has(Count))
            {
                s.Around.Warn($"showing the first {top.Rows.Count} of {top.Total} rows");
            }
        }
    }

    private static async Task<UsageTopRequest> RequestAsync(Session s, CancellationToken ct)
    {
        bool selectsTasks = s.Has(Service) || s.Has(Node);
        By by = (s.Flags.GetValue(Kind) ?? []) switch
        {
            [] => selectsTasks ? By.Task : By.Service,
            ["services" or "service"] => By.Service,
            ["tasks" or "task"] => By.Task,
            ["nodes" or "node"] => By.Node,
            _ => throw new UserException("expected: swarmctl top [services|tasks|nodes]; for the tasks of one service, use --service NAME"),
        };
        if (selectsTasks && by != By.Task)
        {
            throw new UserException("--service and --node select tasks; use them with `swarmctl top tasks`");
        }
        ulong count = s.Has(Count) ? s.Flags.GetValue(Count) : Paging.MaxLimit;
        return new UsageTopRequest
        {
            By = by,
            Sort = Enum.Parse<Sort>(Choice.Of(s, SortBy, Sorts), ignoreCase: true),
            Limit = count is >= 1 and <= Paging.MaxLimit
                ? (uint)count
                : throw new UserException($"invalid argument \"{count}\" for --count: expected 1 to {Paging.MaxLimit}"),
            ServiceId = s.Has(Service) ? (await s.ServiceAsync(s.Flags.GetValue(Service)!, ct)).Id : "",
            NodeId = s.Has(Node) ? (await s.NodeAsync(s.Flags.GetValue(Node)!, ct)).Id : "",
        };
    }

    private static async Task<UsageTopResponse> QueryAsync(Session s, UsageTopRequest request, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        try
        {
            return await new Usage.UsageClient(s.Connection.Invoker).TopAsync(request, cancellationToken: timeout.Token);
        }
        catch (Exception) when (timeout.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, $"the manager did not respond within {Timeout.TotalSeconds} s"));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this manager or its leader does not collect usage metrics: it needs Skep 0.2 or later");
        }
    }

    // It leaves the terminal's modes as they were after each frame, so an interrupt has nothing to restore.
    private static async Task LiveAsync(Session s, UsageTopRequest request, UsageTopResponse top, CancellationToken ct)
    {
        s.Output.Write(ClearScreen);
        string? problem = null;
        while (true)
        {
            int maxRows = Console.WindowHeight > 0 ? Math.Max(1, Console.WindowHeight - LinesBesideRows) : Paging.DefaultLimit;
            var shown = new UsageTopResponse { Rows = { top.Rows.Take(maxRows) }, Total = top.Total, Sum = top.Sum };
            string status = problem ?? $"CPU is in cores. Nodes sample every {UsageLimits.PeriodSeconds} s. Press Ctrl-C to stop.";
            s.Output.Write(
                $"{CursorHome}{ClearRestOfScreen}{WrapOff}{Table(s, request, shown)}{UsageTable.Summary(shown)}\n{status}\n{WrapOn}");
            await s.Output.FlushAsync(ct);
            await Task.Delay(Pace, s.Time, ct);
            try
            {
                (top, problem) = (await QueryAsync(s, request, ct), null);
            }
            catch (RpcException e) when (!ct.IsCancellationRequested)
            {
                problem = "These metrics are stale; retrying: " + OneLine.Of(e.Status.Detail);
            }
        }
    }

    private static string Table(Session s, UsageTopRequest request, UsageTopResponse top) =>
        UsageTable.Of(top, request.By, showsIds: s.Flags.GetValue(GlobalFlags.NoResolve));
}
