using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;

namespace Skep.Node.Proxy;

/// <summary>A follower's stream to one leader, which carries the calls of all its agents.</summary>
internal sealed class RemoteUplink(TimeProvider time)
{
    /// <summary>More than the leader has log subscriptions or task connections.</summary>
    public const int MaxUnreadMessages = 2048;

    private static readonly BoundedChannelOptions InboxOptions = new(MaxUnreadMessages) { SingleReader = true };

    private readonly ConcurrentDictionary<ulong, ChannelWriter<ProxiedResponse>> _inboxes = [];
    private readonly BatchWriter<ProxiedCall> _calls = new(time);
    private ulong _lastId;
    private volatile bool _hasEnded;

    /// <inheritdoc cref="Uplink"/>
    /// <remarks>Failures are results, because a leader's failure ends thousands of calls at once.</remarks>
    public async Task<ProxiedResponse> CallAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        ulong id = Interlocked.Increment(ref _lastId);
        var inbox = Channel.CreateBounded<ProxiedResponse>(InboxOptions);
        _inboxes[id] = inbox.Writer;
        bool isOpen = false;
        try
        {
            await _calls.WriteAsync(Encode(id, call), ct);
            isOpen = true;
            while (!_hasEnded && await inbox.Reader.WaitToReadAsync(ct))
            {
                while (inbox.Reader.TryRead(out ProxiedResponse? response))
                {
                    if (response.HasStatusCode)
                    {
                        isOpen = false;
                        return response;
                    }
                    await respond(response.Message);
                }
            }
            return _hasEnded
                ? AgentCall.End(StatusCode.Aborted, "this manager lost its connection to the leader")
                : AgentCall.End(StatusCode.ResourceExhausted, $"the node has not read {MaxUnreadMessages} messages");
        }
        finally
        {
            _inboxes.TryRemove(id, out _);
            if (isOpen && !_hasEnded)
            {
                await _calls.WriteAsync(new() { Id = id, Method = ProxiedCall.Types.Method.Cancel }, CancellationToken.None);
            }
        }
    }

    /// <summary>Carries calls until the stream ends.</summary>
    /// <param name="leaderApplied">Receives the leader's applied index with each batch.</param>
    public async Task RunAsync(
        AsyncDuplexStreamingCall<ProxiedCalls, ProxiedResponses> stream, Action<ulong> leaderApplied, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task sending = _calls.RunAsync(batch => stream.RequestStream.WriteAsync(new() { Calls = { batch } }, ending.Token), ending.Token);
        try
        {
            while (await stream.ResponseStream.MoveNext(ct))
            {
                leaderApplied(stream.ResponseStream.Current.AppliedIndex);
                foreach (ProxiedResponse response in stream.ResponseStream.Current.Responses)
                {
                    // An agent that does not read must not block the others.
                    if (_inboxes.TryGetValue(response.Id, out ChannelWriter<ProxiedResponse>? inbox) && !inbox.TryWrite(response))
                    {
                        inbox.TryComplete();
                    }
                }
            }
        }
        finally
        {
            // A write fails only if the stream has ended, and the read has its status.
            await ending.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends all calls, present and future, with <see cref="StatusCode.Aborted"/>.</summary>
    public void End()
    {
        _hasEnded = true;
        foreach (ChannelWriter<ProxiedResponse> inbox in _inboxes.Values)
        {
            inbox.TryComplete();
        }
    }

    private static ProxiedCall Encode(ulong id, AgentCall call) => new()
    {
        Id = id,
        Method = call.Method,
        NodeId = call.Caller.NodeId,
        RemoteAddress = call.Caller.RemoteAddress ?? "",
        Request = call.Request,
        RepeatedByProxy = call.IsRepeated,
    };
}
