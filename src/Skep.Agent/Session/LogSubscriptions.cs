using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Tasks;

namespace Skep.Agent.Session;

/// <summary>
/// Sends the logs that managers request. If a manager is slow, the logs are read more slowly, so that memory stays limited.
/// </summary>
internal sealed class LogSubscriptions(LogBroker.LogBrokerClient client, string manager, Worker worker, ILogger logger)
{
    private const int MaxSubscriptions = 256;
    private const int QueueLength = 256;
    private const int MaxBatch = 128;
    private const int MaxBatchSizeBytes = 512 * 1024;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, CancellationTokenSource> _open = [];

    /// <summary>Serves subscriptions until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        using AsyncServerStreamingCall<SubscriptionMessage> call = client.ListenSubscriptions(
            new ListenSubscriptionsRequest(), cancellationToken: ct);
        try
        {
            while (await call.ResponseStream.MoveNext(ct))
            {
                Handle(call.ResponseStream.Current, ct);
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            SessionLog.NoLogBroker(logger, manager);
            await Task.Delay(Timeout.Infinite, ct);
        }

        throw new SessionException("the manager closed the log subscription stream");
    }

    private void Handle(SubscriptionMessage message, CancellationToken ct)
    {
        lock (_gate)
        {
            if (message.Close)
            {
                if (_open.Remove(message.Id, out CancellationTokenSource? closed))
                {
                    closed.Cancel();
                }

                return;
            }

            if (_open.ContainsKey(message.Id))
            {
                return;
            }

            if (_open.Count >= MaxSubscriptions)
            {
                SessionLog.LogsFailed(logger, message.Id, $"the limit of {MaxSubscriptions} subscriptions is reached");
                return;
            }

            var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
            _open[message.Id] = ending;
            _ = ServeAsync(message, ending);
        }
    }

    private async Task ServeAsync(SubscriptionMessage subscription, CancellationTokenSource ending)
    {
        try
        {
            await PublishAsync(subscription, ending.Token);
        }
        catch (Exception e) when (e is not OperationCanceledException || !ending.IsCancellationRequested)
        {
            if (!ending.IsCancellationRequested)
            {
                SessionLog.LogsFailed(logger, subscription.Id, e.Message);
            }
        }
        catch (OperationCanceledException)
        {
            // The manager has closed the subscription, or the session has ended.
        }
        finally
        {
            lock (_gate)
            {
                _open.Remove(subscription.Id);
            }

            ending.Dispose();
        }
    }

    private async Task PublishAsync(SubscriptionMessage subscription, CancellationToken ct)
    {
        // End the stream with a message, so that the manager knows that this node has sent everything. Cancelling a write would cancel the
        // call, so that is done only if the manager has stopped reading.
        using var timeout = new CancellationTokenSource();
        await using CancellationTokenRegistration ending = ct.Register(() => timeout.CancelAfter(CloseTimeout));
        using AsyncClientStreamingCall<PublishLogsMessage, PublishLogsResponse> call = client.PublishLogs(
            cancellationToken: timeout.Token);
        var queue = Channel.CreateBounded<LogMessage>(QueueLength);
        Task reading = ReadAllAsync(subscription, queue.Writer, ct);
        try
        {
            await SendAsync(subscription.Id, queue.Reader, call.RequestStream, ct);
            await reading;
        }
        finally
        {
            await call.RequestStream.WriteAsync(
                new PublishLogsMessage { SubscriptionId = subscription.Id, Close = true }, CancellationToken.None);
            await call.RequestStream.CompleteAsync();

            // Disposing the call immediately would discard messages that are still being sent.
            await call.ResponseAsync.WaitAsync(CloseTimeout, CancellationToken.None);
        }
    }

    private static async Task SendAsync(
        string id, ChannelReader<LogMessage> queue, IClientStreamWriter<PublishLogsMessage> stream, CancellationToken ct)
    {
        while (await queue.WaitToReadAsync(ct))
        {
            var batch = new PublishLogsMessage { SubscriptionId = id };
            int sizeBytes = 0;
            while (batch.Messages.Count < MaxBatch && sizeBytes < MaxBatchSizeBytes && queue.TryRead(out LogMessage? message))
            {
                batch.Messages.Add(message);
                sizeBytes += message.Data.Length;
            }

            await stream.WriteAsync(batch, CancellationToken.None);
        }
    }

    private async Task ReadAllAsync(SubscriptionMessage subscription, ChannelWriter<LogMessage> queue, CancellationToken ct)
    {
        LogSubscriptionOptions options = subscription.Options ?? new LogSubscriptionOptions();
        var known = new HashSet<string>(StringComparer.Ordinal);
        var readers = new List<Task>();
        var gate = new Lock();
        void Begin(TaskManager manager)
        {
            lock (gate)
            {
                if (Matches(subscription.Selector, manager.Current) && known.Add(manager.Current.Id))
                {
                    readers.Add(ReadAsync(subscription.Id, manager, options, queue, ct));
                }
            }
        }

        if (options.Follow)
        {
            worker.Added += Begin;
        }

        try
        {
            foreach (TaskManager manager in worker.Managers)
            {
                Begin(manager);
            }

            if (options.Follow)
            {
                await Task.Delay(Timeout.Infinite, ct);
            }

            await Task.WhenAll(readers);
        }
        finally
        {
            worker.Added -= Begin;
            queue.TryComplete();
        }
    }

    private async Task ReadAsync(
        string id, TaskManager manager, LogSubscriptionOptions options, ChannelWriter<LogMessage> queue, CancellationToken ct)
    {
        if (manager.Controller is not { } controller)
        {
            return;
        }

        SwarmTask task = manager.Current;
        var context = new LogContext { ServiceId = task.ServiceId, NodeId = task.NodeId, TaskId = task.Id };
        try
        {
            await controller.LogsAsync(
                options,
                (message, token) =>
                {
                    message.Context = context;
                    return queue.WriteAsync(message, token);
                },
                ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested && e is not ChannelClosedException)
        {
            SessionLog.LogsFailed(logger, id, $"reading the log of task {task.Id}: {e.Message}");
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            // The log has no reader left.
        }
    }

    private static bool Matches(LogSelector? selector, SwarmTask task) => selector is not null
        && (selector.TaskIds.Contains(task.Id) || selector.ServiceIds.Contains(task.ServiceId) || selector.NodeIds.Contains(task.NodeId));
}
