using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Convergence;
using Skep.V1;
using Spectre.Console;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Why;

namespace Swarmctl.Services;

/// <summary>
/// Waits until services have converged, and shows their progress: one live line for each slot on a terminal, otherwise one line for each
/// change. At the end it prints the result of each service in one line.
/// </summary>
internal static class ServiceProgress
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    // The list of nodes may be long, and a replicated service needs it only to find lost tasks.
    private static readonly TimeSpan NodesInterval = TimeSpan.FromSeconds(1);

    // Meanwhile the managers may elect a new leader or restart.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // The explanation is optional, so the command does not wait long for it.
    private static readonly TimeSpan ExplanationTimeout = TimeSpan.FromSeconds(5);

    /// <param name="requested">The services as the manager returned them after the change.</param>
    /// <param name="timeout">How long to wait; null to return immediately.</param>
    /// <param name="ct">Cancels the waiting.</param>
    public static async Task FollowAsync(Session s, IEnumerable<Service> requested, TimeSpan? timeout, CancellationToken ct)
    {
        if (timeout is not { } time)
        {
            return;
        }
        List<Followed> all = [.. requested.Select(service => new Followed(service))];
        await s.Output.FlushAsync(ct);
        using var limit = new CancellationTokenSource(time, s.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            await ShowAsync(s, all, both.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The timeout has passed: services that have not converged count as failed.
        }
        foreach (Followed one in all)
        {
            await ConcludeAsync(s, one, time, ct);
        }
    }

    private static async Task ShowAsync(Session s, List<Followed> all, CancellationToken ct)
    {
        if (!s.Around.IsTerminal())
        {
            await PollAsync(s, all, () => all.ForEach(one => WriteChanges(s, one, all.Count > 1)), ct);
            return;
        }
        await AnsiConsole.Live(new Text("")).StartAsync(live => PollAsync(
            s,
            all,
            () =>
            {
                live.UpdateTarget(Render(all));
                live.Refresh();
            },
            ct));
    }

    private static async Task PollAsync(Session s, List<Followed> all, Action show, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, s.Time);
        DateTimeOffset responded = s.Now;
        do
        {
            try
            {
                foreach (Followed one in all.Where(x => x.IsOpen))
                {
                    ServiceSnapshot snapshot = await ReadAsync(s, one, ct);
                    one.Verdict = ServiceVerdict.Of(one.Requested, snapshot, responded = s.Now, one.Verdict);
                }
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && s.Now - responded < Timeout)
            {
                continue;
            }
            show();
            await s.Output.FlushAsync(ct);
        }
        while (all.Exists(x => x.IsOpen) && await timer.WaitForNextTickAsync(ct));
    }

    private static async Task<ServiceSnapshot> ReadAsync(Session s, Followed one, CancellationToken ct)
    {
        string id = one.Requested.Id;
        Service service = (await s.Control.GetServiceAsync(new() { ServiceId = id }, cancellationToken: ct)).Service;
        RepeatedField<SwarmTask> tasks = (await s.Control
            .ListTasksAsync(new() { Filters = new() { ServiceIds = { id } } }, cancellationToken: ct)).Tasks;

        // Only the manager knows which tasks it will replace; for example, a task that meets the new constraints stays.
        RepeatedField<SwarmTask> upToDate = (await s.Control.ListTasksAsync(
            new() { Filters = new() { ServiceIds = { id }, UpToDate = true } }, cancellationToken: ct)).Tasks;
        if (service.Spec.IsGlobal() || s.Now - one.Nodes.ReadAt >= NodesInterval)
        {
            one.Nodes = (await s.Names.CurrentNodesAsync(ct), s.Now);
        }
        return new(service, tasks, upToDate.Select(t => t.Id).ToHashSet(), one.Nodes.All);
    }

    private static async Task ConcludeAsync(Session s, Followed one, TimeSpan timeout, CancellationToken ct)
    {
        switch (one.Verdict)
        {
            case { Outcome: Outcome.Converged } good:
                s.Output.WriteLine($"{one.Name} has converged: {good.Reason}");
                break;
            case { Outcome: Outcome.Failed } bad:
                s.Fail($"{one.Name}: {await ExplainAsync(s, one.Requested.Id, bad.Reason, bad.Detail, ct)}");
                break;
            case var open:
                string after = $"not converged after {GoDuration.Format(timeout)}";
                s.Fail(open is null
                    ? $"{one.Name}: {after}: the manager did not respond"
                    : $"{one.Name}: "
                    + $"{await ExplainAsync(s, one.Requested.Id, $"{after}, {open.Reason}", open.Detail, ct)}");
                break;
        }
    }

    // Skep's managers report the reason and the fix; with other managers, the tasks' errors are shown.
    private static async Task<string> ExplainAsync(Session s, string id, string what, string detail, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(ExplanationTimeout, s.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            ServiceExplanation why = (await WhyCommands.Client(s)
                .WhyServiceAsync(new() { Service = id, WithOutput = true }, cancellationToken: both.Token)).Service;
            if (why.Reasons.FirstOrDefault(r => r.Kind is not (Reason.Types.Kind.Updating or Reason.Types.Kind.RollingBack
                or Reason.Types.Kind.Canary)) is { } reason)
            {
                detail = reason.Summary + (reason.Output is [.., var last] ? $"; its last output: {last}" : "")
                    + (reason.Mend.Length > 0 ? $" → {reason.Mend}" : "");
            }
            else if (detail.Length == 0 && why.Notes.FirstOrDefault(static n => n.Kind == Reason.Types.Kind.RollingBack) is { } cause)
            {
                // A rollback of canaries can be over between two polls, and its status then no longer has the cause.
                detail = cause.Summary.EndsWith(what, StringComparison.Ordinal) ? "" : cause.Summary;
            }
        }
        catch (Exception e) when (e is RpcException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // Docker's managers do not have this call.
        }
        return OneLine.Of(
            detail.Length == 0 || what.Contains(detail, StringComparison.Ordinal)
                ? what
                : detail.StartsWith(what, StringComparison.Ordinal) ? detail : $"{what}: {detail}");
    }

    private static void WriteChanges(Session s, Followed one, bool named)
    {
        string prefix = named ? one.Name + " " : "";
        foreach (SlotProgress slot in one.Verdict!.View.Slots)
        {
            Write(slot.Name, $"{prefix}{slot.Name}: {OneLine.Of(slot.Text)}");
        }
        Write("", (named ? one.Name + ": " : "") + one.Verdict.View.Headline);

        void Write(string what, string line)
        {
            if (one.Written.GetValueOrDefault(what) != line)
            {
                one.Written[what] = line;
                s.Output.WriteLine(line);
            }
        }
    }

    private static Grid Render(List<Followed> all)
    {
        Grid grid = new Grid().AddColumn().AddColumn();
        int rows = Math.Max(5, (AnsiConsole.Profile.Height - 4) / all.Count);
        foreach (Followed one in all)
        {
            bool watched = one.IsOpen && one.Verdict!.View.IsConverged;
            grid.AddRow(new Text(one.Name), new Text(one.Verdict!.View.Headline + (watched ? "; verifying that tasks are stable" : "")));

            // As many slots as fit on the screen.
            foreach (SlotProgress slot in one.Verdict.View.Slots.Take(rows))
            {
                Style style = slot.IsDone ? new(Color.Green) : Style.Plain;
                grid.AddRow(new Text(slot.Name), new Text(OneLine.Of(slot.Text), style));
            }
        }
        return grid;
    }

    private sealed class Followed(Service requested)
    {
        public Service Requested => requested;

        public string Name => requested.Spec.Annotations?.Name ?? requested.Id;

        public ServiceVerdict? Verdict { get; set; }

        public (IReadOnlyCollection<Node> All, DateTimeOffset ReadAt) Nodes { get; set; } = ([], DateTimeOffset.MinValue);

        public bool IsOpen => Verdict is null or { Outcome: Outcome.Open };

        // The last line printed for each slot, and for the service as a whole.
        public Dictionary<string, string> Written { get; } = [];
    }
}
