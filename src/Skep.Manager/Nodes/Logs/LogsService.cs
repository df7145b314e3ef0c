using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Manager.Logs;

/// <summary>The gRPC service through which clients read logs.</summary>
/// <param name="hub">Connects readers with agents.</param>
public sealed class LogsService(LogHub hub) : Docker.Swarmkit.V1.Logs.LogsBase
{
    /// <summary>The maximum number of lines in a message.</summary>
    private const int BatchLines = 1_000;

    public override async Task SubscribeLogs(
        SubscribeLogsRequest request, IServerStreamWriter<SubscribeLogsMessage> responseStream, ServerCallContext context)
    {
        Check(request.Selector);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, hub.EnsureRunning());
        LogSubscription subscription = hub.Subscribe(request.Selector, request.Options);
        try
        {
            while (await subscription.Published.WaitToReadAsync(either.Token))
            {
                var message = new SubscribeLogsMessage();
                while (message.Messages.Count < BatchLines && subscription.Published.TryRead(out PublishLogsMessage? logs))
                {
                    message.Messages.Add(logs.Messages);
                }
                if (message.Messages.Count > 0)
                {
                    await responseStream.WriteAsync(message, either.Token);
                }
            }
            if (subscription.Shortfall() is { } shortfall)
            {
                throw new RpcException(new Status(StatusCode.Unknown, shortfall));
            }
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            // The client has disconnected.
        }
        catch (OperationCanceledException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the manager stopped brokering logs; try again"));
        }
        finally
        {
            hub.Unsubscribe(subscription);
        }
    }

    private static void Check(LogSelector? selector)
    {
        if (selector is null)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "log selector must be provided"));
        }
        if (selector.ServiceIds.Count + selector.TaskIds.Count + selector.NodeIds.Count == 0)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "log selector must not be empty"));
        }
    }
}
