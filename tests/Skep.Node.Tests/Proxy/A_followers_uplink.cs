using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Node.Proxy;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Tests.Proxy;

/// <summary>Both ends of the stream, with a leader that echoes heartbeats and floods sessions.</summary>
public sealed class A_followers_uplink : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _leading = new();
    private readonly RemoteUplink _uplink = new(TimeProvider.System);
    private readonly Wire<ProxiedCalls> _calls = new();
    private readonly TaskCompletionSource _flooded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _canceled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _leader;
    private readonly Task _follower;
    private volatile bool _isDemoted;

    public A_followers_uplink()
    {
        var responses = new Wire<ProxiedResponses>();
        var cluster = new ClusterMembership("cluster", static id => id == "removed") { IsFormerManager = _ => _isDemoted };
        _leader = new AgentProxyService(InvokeAsync, _ => Task.FromResult(_leading.Token), () => cluster, () => 0, TimeProvider.System)
            .Connect(_calls, responses, new ProxiedCallContext(CallOf("follower", Method.Cancel), CancellationToken.None));
        _follower = _uplink.RunAsync(
            new(_calls, responses, Task.FromResult(Metadata.Empty), () => default, () => [], () => { }), _ => { }, _leading.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _leading.CancelAsync();
        await Task.WhenAll(_leader, _follower).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _leading.Dispose();
    }

    [Fact]
    public async Task Carries_more_calls_than_its_queues_hold_and_gives_each_its_own_response()
    {
        string[] nodes = [.. Enumerable.Range(0, 10_000).Select(static i => $"n{i}")];
        ProxiedResponse[] responses = await Task.WhenAll(nodes.Select(HeartbeatAsync));
        Assert.Equal(nodes, responses.Select(static r => r.Message.ToStringUtf8()));
    }

    [Fact]
    public async Task Serves_other_agents_while_one_does_not_read_and_then_ends_that_call_at_both_ends()
    {
        var reading = new TaskCompletionSource();
        Task<ProxiedResponse> stuck = _uplink.CallAsync(CallOf("stuck", Method.Session), _ => reading.Task, CancellationToken.None);
        await _flooded.Task.WaitAsync(Timeout);

        Assert.Equal((int)StatusCode.OK, (await HeartbeatAsync("other")).StatusCode);

        reading.SetResult();
        Assert.Equal((int)StatusCode.ResourceExhausted, (await stuck.WaitAsync(Timeout)).StatusCode);
        await _canceled.Task.WaitAsync(Timeout);
    }

    [Fact]
    public async Task Carries_no_call_of_a_removed_node() =>
        Assert.Equal((int)StatusCode.PermissionDenied, (await HeartbeatAsync("removed")).StatusCode);

    [Fact]
    public async Task Ends_when_the_follower_is_demoted()
    {
        _isDemoted = true;
        Task<ProxiedResponse> heartbeat = HeartbeatAsync("n1");

        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => _leader.WaitAsync(Timeout))).StatusCode);
        _uplink.End();
        Assert.Equal((int)StatusCode.Aborted, (await heartbeat).StatusCode);
    }

    private static AgentCall CallOf(string nodeId, Method method) =>
        new(method, CallerIdentity.Local(nodeId, NodeRole.Worker, "cluster"), ByteString.Empty);

    private Task<ProxiedResponse> HeartbeatAsync(string nodeId) =>
        _uplink.CallAsync(CallOf(nodeId, Method.Heartbeat), static _ => Task.CompletedTask, CancellationToken.None).WaitAsync(Timeout);

    private async Task<ProxiedResponse> InvokeAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        if (call.Method == Method.Session)
        {
            using CancellationTokenRegistration canceling = ct.Register(_canceled.SetResult);
            for (int i = 0; i < RemoteUplink.MaxUnreadMessages + 2; i++)
            {
                await respond(ByteString.Empty);
            }
            _flooded.SetResult();
            await _canceled.Task;
        }
        return new() { Message = ByteString.CopyFromUtf8(call.Caller.NodeId), StatusCode = (int)StatusCode.OK };
    }

    private sealed class Wire<T> : IAsyncStreamReader<T>, IClientStreamWriter<T>, IServerStreamWriter<T>
    {
        private readonly Channel<T> _messages = Channel.CreateBounded<T>(1);

        public T Current { get; private set; } = default!;

        public WriteOptions? WriteOptions { get; set; }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await _messages.Reader.ReadAsync(cancellationToken);
            return true;
        }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(T message, CancellationToken cancellationToken) =>
            _messages.Writer.WriteAsync(message, cancellationToken).AsTask();

        public Task CompleteAsync() => throw new NotSupportedException();
    }
}
