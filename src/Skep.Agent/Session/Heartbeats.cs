using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Identity.Files;

namespace Skep.Agent.Session;

/// <summary>
/// Sends the heartbeats of one session. A late heartbeat is repeated on the same connection, because a new session would add to the load of
/// a slow manager. It is also sent through the other managers, which keeps the node alive and shows whether one of them works better.
/// </summary>
/// <param name="others">Returns the managers besides the session's.</param>
/// <param name="open">Opens a channel to one of those.</param>
internal sealed class Heartbeats(
    GrpcChannel channel, Func<IEnumerable<KnownManager>> others, Func<KnownManager, GrpcChannel> open, TimeProvider time) : IDisposable
{
    private const int MaxOthers = 6;

    // Something between the node and its manager may accept data and never deliver it.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan MinLateAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxLateAfter = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ProbeTime = TimeSpan.FromSeconds(3);

    // A slow leader responds through all managers at about the same time, which is no reason to move.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);

    private readonly Dispatcher.DispatcherClient _client = new(channel);

    // They stay open, so that a leader that is slow for long does not cause a TLS handshake for each heartbeat.
    private readonly Dictionary<KnownManager, GrpcChannel> _channels = [];
    private TimeSpan _lateAfter = MinLateAfter;

    /// <summary>Whether there is a manager to move to.</summary>
    public bool HasOthers => others().Any();

    /// <summary>
    /// When a heartbeat is late. It grows with the period, and so with the cluster: after a short pause of the leader, the TLS handshakes
    /// of thousands of agents with the other managers would make all further heartbeats late. With a short period, it leaves one period
    /// for the other managers before the node is overdue.
    /// </summary>
    public static TimeSpan LateAfter(TimeSpan period) => period < MinLateAfter
        ? (period > HeadStart ? period : HeadStart)
        : TimeSpan.FromTicks(Math.Clamp((period - ProbeTime - HeadStart).Ticks, MinLateAfter.Ticks, MaxLateAfter.Ticks));

    /// <summary>Whether an error is the leader's statement that it does not have the session.</summary>
    public static bool IsUnknownSession(RpcException e) => e.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument;

    /// <summary>Sends a heartbeat until the session's manager responds. One call at a time.</summary>
    /// <exception cref="RpcException">The manager has rejected it, or the connection has failed.</exception>
    /// <exception cref="ManagerSilentException">Another manager responds, and the session's does not.</exception>
    /// <exception cref="SessionException">No manager has responded for two minutes.</exception>
    public async Task<HeartbeatResponse> SendAsync(string sessionId, CancellationToken ct)
    {
        var request = new HeartbeatRequest { SessionId = sessionId };
        var responded = new TaskCompletionSource<Task<HeartbeatResponse>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var found = new TaskCompletionSource<KnownManager>(TaskCreationOptions.RunContinuationsAsynchronously);
        var probes = new Dictionary<KnownManager, Task>();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            for (TimeSpan waited = TimeSpan.Zero; waited < Timeout; waited += _lateAfter + ProbeTime)
            {
                // Earlier attempts stay open: the manager may need longer than any fixed timeout.
                _ = CallAsync(request, responded, ending.Token);
                if (!await WaitAsync(responded.Task, _lateAfter, ct))
                {
                    foreach (KnownManager other in others().Take(MaxOthers).Where(m => probes.GetValueOrDefault(m)?.IsCompleted != false))
                    {
                        probes[other] = ProbeAsync(other, request, found, ending.Token);
                    }
                    await WaitAsync(Task.WhenAny(responded.Task, found.Task), ProbeTime, ct);
                }
                if (found.Task.IsCompleted && !await WaitAsync(responded.Task, HeadStart, ct))
                {
                    throw new ManagerSilentException(await found.Task);
                }
                if (responded.Task.IsCompleted)
                {
                    HeartbeatResponse response = await await responded.Task;
                    _lateAfter = LateAfter(response.Period?.ToTimeSpan() ?? TimeSpan.Zero);
                    return response;
                }
            }
            throw new SessionException($"no manager has responded to heartbeats for {Timeout.TotalSeconds} s");
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    public void Dispose()
    {
        foreach (GrpcChannel other in _channels.Values)
        {
            other.Dispose();
        }
    }

    private async Task<bool> WaitAsync(Task task, TimeSpan timeout, CancellationToken ct)
    {
        await task.WaitAsync(timeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        return task.IsCompleted;
    }

    // The first attempt that ends decides, with a response or an error.
    private async Task CallAsync(HeartbeatRequest request, TaskCompletionSource<Task<HeartbeatResponse>> responded, CancellationToken ct)
    {
        Task<HeartbeatResponse> call = CallAsync(_client, request, ct);
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        responded.TrySetResult(call);
    }

    private async Task ProbeAsync(
        KnownManager other, HeartbeatRequest request, TaskCompletionSource<KnownManager> found, CancellationToken ct)
    {
        try
        {
            if (!_channels.TryGetValue(other, out GrpcChannel? otherChannel))
            {
                _channels[other] = otherChannel = open(other);
            }
            await CallAsync(new(otherChannel), request, ct);
            found.TrySetResult(other);
        }
        catch (RpcException e) when (IsUnknownSession(e))
        {
            // This manager reaches a new leader.
            found.TrySetResult(other);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or FormatException)
        {
            // This manager is no better than the session's.
        }
    }

    private static async Task<HeartbeatResponse> CallAsync(
        Dispatcher.DispatcherClient client, HeartbeatRequest request, CancellationToken ct)
    {
        using AsyncUnaryCall<HeartbeatResponse> call = client.HeartbeatAsync(request, cancellationToken: ct);
        return await call;
    }
}

/// <summary>The session's manager does not respond, and another does; the agent moves to that one.</summary>
internal sealed class ManagerSilentException(KnownManager responding) : Exception($"it is not responding, but {responding.Address} is")
{
    public KnownManager Responding => responding;
}
