using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Skep.Identity.Authorization;
using Skep.Manager.Endpoints;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.V1;
using static Skep.Manager.Tests.Endpoints.Objects;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>The endpoint table as nodes meet it: over HTTP/2, on a clock that stands still until a test moves it.</summary>
public sealed class EndpointsWireTests : IAsyncLifetime
{
    private const string NodeHeader = "node";

    private readonly FakeTimeProvider _time = new();
    private readonly Network _net = Overlay("net");
    private readonly KeptLog _log = new();
    private ClusterStore _store = null!;
    private EndpointHub _hub = null!;
    private WebApplication _app = null!;
    private GrpcChannel _channel = null!;

    private V1.Endpoints.EndpointsClient Client => new(_channel);

    public async ValueTask InitializeAsync()
    {
        _store = new(_time);
        _store.Put(NodeAt("n1"), NodeAt("n2"));
        _store.Put(Running("a", "n1").On(_net, "10.0.0.1/16"), Running("b", "n2").On(_net, "10.0.0.2/16"));
        _hub = new(_store, _time, _log.For<EndpointHub>());
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(k => k.Listen(System.Net.IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddRoutingCore().AddGrpc(o => o.Interceptors.Add<NodeFromHeader>());
        builder.Services.AddSingleton(new EndpointsService(_hub, _time));
        _app = builder.Build();
        _app.MapGrpcService<EndpointsService>();
        await _app.StartAsync();
        _channel = GrpcChannel.ForAddress(_app.Urls.First());
        await LeadAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _hub.DisposeAsync();
        await _app.StopAsync();
        await _app.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_change_reaches_a_node_while_no_time_passes()
    {
        Assert.Equal((0, 0), (_hub.EntryCount, _store.Read(view => view.Count<Resource>())));
        using NodeCall node = await WatchAsync("n1");
        Assert.Equal((1, 5), (_hub.WatcherCount, _hub.EntryCount));

        _store.Put(Running("c", "n2").On(_net, "10.0.0.3/16"));

        await node.ApplyAsync();
        Assert.Equal((3, _store.Version), (node.Table.Tasks.Count(), node.Table.Version.Index));
    }

    [Fact]
    public async Task A_withdrawal_returns_when_the_other_node_has_applied_it()
    {
        using NodeCall node = await WatchAsync("n2");

        Task<WithdrawResponse> withdrawing = WithdrawAsync("n1", "a");
        await node.ReceiveAsync();
        Assert.Equal((false, false), (node.Table.Tasks.First().Serving, withdrawing.IsCompleted));

        await node.AcknowledgeAsync(node.Table.Sequence);
        Assert.Equal(0u, (await withdrawing).PendingNodes);
    }

    [Fact]
    public async Task A_node_that_stops_acknowledging_delays_one_withdrawal_and_shows_in_the_log_and_a_metric()
    {
        using NodeCall node = await WatchAsync("n2");
        Task<WithdrawResponse> withdrawing = WithdrawAsync("n1", "a");
        await node.ReceiveAsync();

        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(1u, (await withdrawing).PendingNodes);
        Assert.Equal(1u, (await WithdrawAsync("n2", "b")).PendingNodes);
        await Poll.UntilAsync(() => _log.HasNext, "the warning");
        Assert.Contains("host-n2", Assert.Single(_log.Lines), StringComparison.Ordinal);
        Assert.Equal(1, _hub.LaggingCount);
        Assert.Equal("n2", Assert.Single(_hub.LaggingNodes));
    }

    [Fact]
    public async Task A_withdrawal_among_many_nodes_returns_after_the_time_in_which_others_can_join_it()
    {
        for (int i = 0; i < 100; i++)
        {
            _store.Put(NodeAt($"idle{i}"));
            await _hub.OpenAsync($"idle{i}", TestContext.Current.CancellationToken);
        }
        Task<int> withdrawing = _hub.WithdrawAsync("n1", "a", TestContext.Current.CancellationToken);
        Assert.False(withdrawing.IsCompleted);

        _time.Advance(TimeSpan.FromMilliseconds(5));

        Assert.Equal(0, await withdrawing.Within("the withdrawal"));
    }

    [Fact]
    public async Task Invalid_requests_are_rejected()
    {
        Assert.Equal(StatusCode.PermissionDenied, await StatusOfAsync(WithdrawAsync("n2", "a")));
        Assert.Equal(StatusCode.InvalidArgument, await StatusOfAsync(WithdrawAsync("n2", "")));
        using var unknown = new NodeCall(Client.Watch(As("removed")));
        Assert.Equal(StatusCode.NotFound, await StatusOfAsync(unknown.ReceiveAsync()));

        using NodeCall node = await WatchAsync("n2");
        Assert.All(node.Table.Tasks, task => Assert.True(task.Serving));
        await node.AcknowledgeAsync(99);
        Assert.Equal(StatusCode.InvalidArgument, await StatusOfAsync(node.ReceiveAsync()));
    }

    [Fact]
    public async Task A_second_watch_ends_the_first_and_a_closed_call_leaves_no_watcher()
    {
        using NodeCall first = await WatchAsync("n1");
        using (await WatchAsync("n1"))
        {
            Assert.Equal(StatusCode.Aborted, await StatusOfAsync(first.ReceiveAsync()));
            Assert.Equal(1, _hub.WatcherCount);
        }
        await Poll.UntilAsync(() => _hub.WatcherCount == 0, "the watcher is closed");
    }

    [Fact]
    public async Task Calls_end_with_the_leadership_and_the_next_leader_sends_a_newer_version()
    {
        using NodeCall before = await WatchAsync("n2");
        Task<WithdrawResponse> withdrawing = WithdrawAsync("n1", "a");
        await before.ReceiveAsync();

        await _hub.StopAsync();

        Assert.Equal(StatusCode.Unavailable, await StatusOfAsync(before.ReceiveAsync()));
        Assert.Equal(StatusCode.Unavailable, await StatusOfAsync(withdrawing));
        Assert.Equal(StatusCode.Unavailable, await StatusOfAsync(WithdrawAsync("n1", "a")));
        await LeadAsync();
        using NodeCall after = await WatchAsync("n2");
        Assert.True(after.Table.Version.Epoch > before.Table.Version.Epoch);
        Assert.False(after.Table.Tasks.First().Serving);
    }

    private static Metadata As(string node) => new() { { NodeHeader, node } };

    private static async Task<StatusCode> StatusOfAsync(Task call) => (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode;

    private Task LeadAsync()
    {
        _hub.Start();
        return Poll.UntilAsync(() => _hub.IsRunning, "the loop starts");
    }

    private Task<WithdrawResponse> WithdrawAsync(string node, string task) =>
        Client.WithdrawAsync(new() { TaskId = task }, As(node)).ResponseAsync.Within("the withdrawal");

    private async Task<NodeCall> WatchAsync(string node)
    {
        var call = new NodeCall(Client.Watch(As(node)));
        await call.AcknowledgeAsync(0);
        await call.ApplyAsync();
        return call;
    }

    private sealed class NodeCall(AsyncDuplexStreamingCall<EndpointAck, EndpointUpdate> call) : IDisposable
    {
        public Replica Table { get; } = new();

        public Task AcknowledgeAsync(ulong sequence) => call.RequestStream.WriteAsync(new() { Sequence = sequence });

        public async Task ReceiveAsync()
        {
            Assert.True(await call.ResponseStream.MoveNext(default).Within("an update"));
            Table.Receive(call.ResponseStream.Current);
        }

        public async Task ApplyAsync()
        {
            await ReceiveAsync();
            await AcknowledgeAsync(Table.Sequence);
        }

        public void Dispose() => call.Dispose();
    }

    /// <summary>Stands for the certificates of real listeners.</summary>
    private sealed class NodeFromHeader : Interceptor
    {
        public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
            TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
            continuation(request, Identified(context));

        public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
            IAsyncStreamReader<TRequest> requestStream,
            IServerStreamWriter<TResponse> responseStream,
            ServerCallContext context,
            DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
            continuation(requestStream, responseStream, Identified(context));

        private static ServerCallContext Identified(ServerCallContext context)
        {
            context.SetCaller(CallerIdentity.Local(context.RequestHeaders.GetValue(NodeHeader)!, NodeRole.Worker, "cluster"));
            return context;
        }
    }
}
