using Skep.Node.Traffic;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>The daemon's requests to the router in the traffic process. None fails because that process is missing or frozen.</summary>
internal sealed class RouterCalls(TrafficProcess process, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private RouterReport _latest = new();

    /// <summary>The present problems, and the traffic since the last call.</summary>
    public async Task<RouterReport> TakeReportAsync(CancellationToken ct)
    {
        RouterReport? report = (await TryCallAsync(new() { Report = new() }, ct))?.Report;
        _latest = report ?? new() { HttpAddress = _latest.HttpAddress, HttpsAddress = _latest.HttpsAddress };
        if (process.Problem is { } problem)
        {
            _latest.Problems.Insert(0, problem);
            _latest.IsDown = report is null;
        }
        return _latest;
    }

    public async Task<RequestLogResult> FindAsync(RequestLogQuery query, CancellationToken ct) =>
        (await TryCallAsync(new() { LogQuery = query }, ct))?.LogResult ?? new() { Id = query.Id };

    /// <summary>Waits until no request to a task is in flight.</summary>
    public async Task UntilDrainedAsync(string taskId, CancellationToken ct)
    {
        await process.UntilAppliedAsync(ct);
        foreach (TrafficChannel channel in process.Channels)
        {
            try
            {
                await channel.CallAsync(new TrafficMessage { DrainTaskId = taskId }, ct);
            }
            catch (IOException)
            {
                // Its requests have ended with the process.
            }
        }
    }

    private async Task<TrafficMessage?> TryCallAsync(TrafficMessage request, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return process.Channel is { } channel ? await channel.CallAsync(request, either.Token) : null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // The process is restarted, and reported if that does not help.
            return null;
        }
    }
}
