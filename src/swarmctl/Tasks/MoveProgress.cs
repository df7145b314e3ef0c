using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>Waits for the moves of a drain or a rebalance, and prints one line for each change.</summary>
internal sealed class MoveProgress(Session s, IEnumerable<MovedTask> moves)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Meanwhile the managers may elect a new leader or restart.
    private static readonly TimeSpan ManagerTimeout = TimeSpan.FromSeconds(30);

    // The last line that was printed for each move in progress.
    private readonly Dictionary<MovedTask, string> _open = moves.ToDictionary(static m => m, static _ => "");

    /// <summary>Waits until every move has ended. One that fails, or the timeout, makes the command fail.</summary>
    public async Task FollowAsync(TimeSpan timeout, string success, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(timeout, s.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            await PollAsync(both.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled }
            && limit.IsCancellationRequested)
        {
            s.Fail(
                $"{_open.Count} tasks have not moved after {GoDuration.Format(timeout)}; the operation continues in the background: "
                + string.Join("; ", _open.Take(3).Select(static m => $"{ObjectNames.ServiceAndSlot(m.Key.Task)}: {m.Value}")));
        }
        if (!s.HasFailed)
        {
            Write(success);
        }
    }

    private async Task PollAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, s.Time);
        DateTimeOffset lastResponse = s.Now;
        while (_open.Count > 0)
        {
            try
            {
                await CheckAsync(ct);
                lastResponse = s.Now;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && s.Now - lastResponse < ManagerTimeout)
            {
                // The next poll may find a leader.
            }
            await s.Output.FlushAsync(ct);
            if (_open.Count > 0)
            {
                await timer.WaitForNextTickAsync(ct);
            }
        }
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        // Tasks of frameworks have no service, so the moved tasks are found by their node.
        List<string> nodeIds = [.. _open.Keys.Select(static m => m.Task.NodeId).Distinct()];
        List<string> serviceIds =
            [.. _open.Keys.Where(static m => m.Kind != MoveKind.Stop).Select(static m => m.Task.ServiceId).Distinct()];
        var nodes = (await s.Control.ListNodesAsync(new() { Filters = new() { IdPrefixes = { nodeIds } } }, cancellationToken: ct))
            .Nodes.ToDictionary(static n => n.Id);
        var moved = (await ListAsync(new() { NodeIds = { nodeIds } }, ct)).ToDictionary(static t => t.Id);
        ILookup<(string, ulong), SwarmTask> slots =
            (serviceIds.Count == 0 ? [] : await ListAsync(new() { ServiceIds = { serviceIds } }, ct))
            .ToLookup(static t => (t.ServiceId, t.Slot));

        foreach ((MovedTask move, string printed) in _open.ToList())
        {
            (MoveState state, string text) = move.Progress(
                moved.GetValueOrDefault(move.Task.Id),
                nodes.GetValueOrDefault(move.Task.NodeId),
                slots[(move.Task.ServiceId, move.Task.Slot)]);
            string line = $"{ObjectNames.ServiceAndSlot(move.Task)}: {text}";
            if (state == MoveState.Failed)
            {
                s.Fail(line);
            }
            else if (text != printed)
            {
                Write(line);
            }
            _open[move] = text;
            if (state != MoveState.InProgress)
            {
                _open.Remove(move);
            }
        }
    }

    private async Task<IEnumerable<SwarmTask>> ListAsync(ListTasksRequest.Types.Filters filters, CancellationToken ct) =>
        (await s.Control.ListTasksAsync(new() { Filters = filters }, cancellationToken: ct)).Tasks;

    private void Write(string line) => (s.Json ? s.Errors : s.Output).WriteLine(line);
}
