using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Metering;
using Skep.V1;

namespace Skep.Manager.Logs;

/// <summary>
/// Fetches the last lines of failed tasks from their nodes. The lines may be confidential, so they never enter the store, whose task errors
/// reach watchers, frameworks and backups. Thread-safe.
/// </summary>
internal sealed class FailureOutputs(LogHub hub, TimeProvider time)
{
    /// <summary>How long an explanation waits for a node.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private const int MaxTasksPerCall = 3;
    private const int MaxCached = 500;

    private readonly Lock _gate = new();

    // The console repeats its requests, and the log of a failed task does not change.
    private readonly Expiring<Task<string[]>> _cached = new(TimeSpan.FromSeconds(30), time);

    /// <summary>Adds the output of each failed task to the first reason that names it. A reason stays as it is if there is none.</summary>
    public Task AddToAsync(IEnumerable<Reason> reasons) => Task.WhenAll(reasons
        .Where(static r => r.FailedTaskId.Length > 0)
        .DistinctBy(static r => r.FailedTaskId)
        .Take(MaxTasksPerCall)
        .Select(async r => r.Output.Add(await GetAsync(r.FailedTaskId))));

    private Task<string[]> GetAsync(string taskId)
    {
        lock (_gate)
        {
            if (!_cached.TryGet(taskId, out Task<string[]> lines))
            {
                _cached.Sweep();
                lines = FetchAsync(taskId);
                if (_cached.Count < MaxCached)
                {
                    _cached.Set(taskId, lines);
                }
            }
            return lines;
        }
    }

    private async Task<string[]> FetchAsync(string taskId)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        LogSubscription? subscription = null;
        try
        {
            hub.EnsureRunning();

            // A tail of -n-1 requests the last n lines.
            subscription = hub.Subscribe(new() { TaskIds = { taskId } }, new() { Tail = -LogTail.MaxLines - 1 });
            var tail = new LogTail();
            await foreach (PublishLogsMessage logs in subscription.Published.ReadAllAsync(timeout.Token))
            {
                timeout.Token.ThrowIfCancellationRequested();
                foreach (LogMessage message in logs.Messages)
                {
                    tail.Add(message.Data.Span);
                }
            }
            return tail.Complete();
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // This manager is not the leader, has too many subscriptions, or the node is slow. The reason still names the command for logs.
            return [];
        }
        finally
        {
            if (subscription is not null)
            {
                hub.Unsubscribe(subscription);
            }
        }
    }
}
