using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.EngineApi;
using Skep.Networking.Model;

namespace Skep.Node.Agents;

/// <summary>Asks the leader for an attachment, as a Docker Engine does, and waits until this node's agent has set it up.</summary>
internal sealed partial class NetworkAttacher(AgentSessions sessions, AttachmentRequests requests, TimeProvider time, ILogger logger)
    : INetworkAttacher
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(20);

    public async Task<AttachedNetwork?> AttachAsync(AttachNetworkRequest request, CancellationToken ct)
    {
        string network = UserText.Short(request.Config.Target);
        requests.Begin(request.ContainerId);
        if (await RequestAsync(request, network, ct) is not { } id)
        {
            return null;
        }
        bool isReady = false;
        try
        {
            Attachment ready = await requests.UntilReadyAsync(request.ContainerId, id, ct).WaitAsync(ReadyTimeout, time, ct);
            isReady = true;
            return new(ready.Network.Bridge, $"{ready.Network.IPv4.Gateway}", ready.Mac.Text(), $"{ready.IPv4}", ready.IPv6?.ToString());
        }
        catch (TaskRejectedException e)
        {
            throw new RpcException(new(StatusCode.FailedPrecondition, e.Message));
        }
        catch (TimeoutException)
        {
            throw new RpcException(new(
                StatusCode.Unavailable,
                $"network {network} has not attached the container within {ReadyTimeout.TotalSeconds} s: check that this node is active, "
                + "and that the requested address is in the network's subnet and free"));
        }
        finally
        {
            await (isReady ? Task.CompletedTask : DetachAsync(id));
        }
    }

    public void Complete(string key) => requests.End(key);

    private async Task<ResourceAllocator.ResourceAllocatorClient> ConnectAsync(CancellationToken ct) =>
        new((await sessions.CurrentAsync(ct).WaitAsync(CallTimeout, time, ct)).Calls);

    private async Task<string?> RequestAsync(AttachNetworkRequest request, string network, CancellationToken ct)
    {
        try
        {
            ResourceAllocator.ResourceAllocatorClient leader = await ConnectAsync(ct);
            return (await leader.AttachNetworkAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: ct)).AttachmentId;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
        catch (TimeoutException)
        {
            throw new RpcException(new(
                StatusCode.Unavailable, $"the engine has no network {network}, and this node cannot reach a manager to ask for it"));
        }
    }

    // An attachment that has not reached this node would wait for ever.
    private async Task DetachAsync(string id)
    {
        try
        {
            ResourceAllocator.ResourceAllocatorClient leader = await ConnectAsync(CancellationToken.None);
            await leader.DetachNetworkAsync(new() { AttachmentId = id }, deadline: DateTime.UtcNow + CallTimeout);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // It has ended by itself.
        }
        catch (Exception e) when (e is RpcException or TimeoutException)
        {
            LogNotDetached(logger, id, e.Message);
        }
    }

    [LoggerMessage(
        EventId = 8311,
        Level = LogLevel.Warning,
        Message = "Attachment {TaskId} was not removed: {Reason}")]
    private static partial void LogNotDetached(ILogger logger, string taskId, string reason);
}
