using System.Net;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Skep.Agent.Channels;
using Skep.Manager.Routing.Routers;
using Skep.Node.Services.Router;
using Skep.Node.Tests.Traffic;
using Skep.V1;

namespace Skep.Node.Tests.Router;

/// <summary>A real router with one saved certificate and one route, and a leader that the test controls.</summary>
public sealed class RouterSessionTests : IAsyncLifetime
{
    private const int DeniedEvent = 8661, FailedEvent = 8663;

    private static readonly SiteCertificate Saved = new() { Host = "saved" };

    // Its requests get a redirect, so it needs no task.
    private static readonly HttpRoute Route = new()
    {
        Name = "r",
        Host = "shop.test",
        Path = "/",
        Port = 80,
        Http = true,
        Middlewares = { new HttpMiddleware { RedirectScheme = new() { Scheme = "https" } } },
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-router-").FullName;
    private readonly CancellationTokenSource _ending = new(TimeSpan.FromMinutes(1));
    private readonly KeptLog _log = new();
    private readonly Leader _leader = new();
    private readonly AgentSessions _sessions = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private CancellationTokenSource _session = new(), _daemon = new();
    private Task _offering = Task.CompletedTask, _running = Task.CompletedTask;
    private WebApplication _app = null!;
    private GrpcChannel _channel = null!;
    private LocalTraffic _traffic = null!;
    private SavedCertificates _certificates = null!;

    private CancellationToken Ct => _ending.Token;

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(static k => k.Listen(IPAddress.Loopback, 0, static l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddRoutingCore().AddSingleton(_leader).AddGrpc();
        _app = builder.Build();
        _app.MapGrpcService<Leader>();
        await _app.StartAsync(Ct);
        _channel = GrpcChannel.ForAddress(_app.Urls.First());

        var file = new CertificateFile(Path.Combine(_directory, "certificates"), "node");
        file.Write([Saved], null);
        _certificates = new(file, static () => null, TimeProvider.System, _log);
        _traffic = new(_directory, _log);
        await _traffic.StartAsync();
        _offering = _sessions.RunAsync(_channel.CreateCallInvoker(), _session.Token);
        await StartRouterAsync(hasSavedTable: true);
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.CancelAsync();
        await _running;
        await _ending.CancelAsync();
        await _session.CancelAsync();
        await _traffic.DisposeAsync();
        await _app.DisposeAsync();
        Array.ForEach<IDisposable>([_channel, _http, _log, _session, _daemon, _ending], static part => part.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Reports_first_then_applies_all_parts_of_an_update_and_confirms_its_drains()
    {
        Call call = await _leader.NextAsync(Ct);
        RouterReport report = (await call.Messages.Reader.ReadAsync(Ct)).Report;
        Assert.Equal((_traffic.Address, "disk full"), (report.HttpAddress, report.Problems[^1]));
        var challenge = new AcmeChallenge { Host = "shop.test", Token = "token", Response = "response" };

        call.Send(new() { Sequence = 1, Complete = true, More = true, Certificates = { new SiteCertificate { Host = "a" } } });
        call.Send(new() { Sequence = 2, More = true, Certificates = { new SiteCertificate { Host = "b" } } });
        call.Send(new() { Sequence = 3, Challenges = { challenge }, DrainTaskIds = { "t" } });

        Assert.Equal(3UL, (await call.ReceiveAsync(Ct)).AppliedSequence);
        Assert.Equal((2, HttpStatusCode.OK), (_certificates.Count, await GetAsync("/.well-known/acme-challenge/token")));
        Assert.Equal(["t"], (await call.ReceiveAsync(Ct)).DrainedTaskIds);
    }

    [Fact]
    public async Task Moves_from_a_silent_leader_to_the_next_session_and_discards_an_incomplete_update()
    {
        (await _leader.NextAsync(Ct)).Send(new() { Sequence = 1, Complete = true, More = true });

        await _session.CancelAsync();
        await _offering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _session.Dispose();
        _session = new();
        _offering = _sessions.RunAsync(_channel.CreateCallInvoker(), _session.Token);

        Call next = await _leader.NextAsync(Ct);
        next.Send(new() { Sequence = 1 });
        await next.ReceiveAsync(Ct);
        Assert.Equal((1, HttpStatusCode.Found), (_certificates.Count, await GetAsync("/")));
    }

    [Fact]
    public async Task Serves_nothing_and_has_no_keys_while_the_node_may_not_route()
    {
        (await _leader.NextAsync(Ct)).Updates.Writer.Complete(Denial());

        await _log.UntilLoggedAsync(DeniedEvent);
        Assert.EndsWith("swarmctl node update edge --allow-router", Assert.Single(_log.Of(DeniedEvent)), StringComparison.Ordinal);
        Assert.Equal((0, HttpStatusCode.NotFound), (_certificates.Count, await GetAsync("/")));

        Call allowed = await _leader.NextAsync(Ct);
        allowed.Send(new() { Sequence = 1, Complete = true });
        await allowed.ReceiveAsync(Ct);
        Assert.Equal(HttpStatusCode.Found, await GetAsync("/"));
    }

    [Fact]
    public async Task Serves_nothing_and_has_no_keys_after_the_removal_of_the_node()
    {
        _sessions.NoteRemoved();

        await _running;

        Assert.Equal((0, HttpStatusCode.NotFound), (_certificates.Count, await GetAsync("/")));
    }

    [Theory]
    [InlineData("its successor cannot start", "time passes")]
    [InlineData("its successor cannot start", "the daemon stops")]
    [InlineData("the saved table is lost", "time passes")]
    public async Task Stops_the_previous_daemons_process_if_it_cannot_be_told_of_a_denial(string fault, string then)
    {
        await _leader.NextAsync(Ct);
        await _daemon.CancelAsync();
        await _running;
        await _traffic.StopDaemonAsync();
        _traffic.StartError = fault == "its successor cannot start" ? "out of memory" : null;
        await _traffic.StartUpgradedDaemonAsync();
        await StartRouterAsync(hasSavedTable: fault != "the saved table is lost");
        Call call = await _leader.NextAsync(Ct);
        call.Send(new() { Sequence = 1, Complete = true });
        Assert.Equal(HttpStatusCode.Found, await SendAsync("/"));

        call.Updates.Writer.Complete(Denial());
        await _log.UntilLoggedAsync(DeniedEvent);
        if (then == "time passes")
        {
            _traffic.Clock.Skip(TimeSpan.FromSeconds(10));
        }
        else
        {
            await _traffic.StopDaemonAsync();
        }

        await _traffic.FirstProcess.WaitAsync(Ct);
    }

    [Theory]
    [InlineData(StatusCode.PermissionDenied, "Permission denied: no access rule for this method", "upgrade all managers")]
    [InlineData(StatusCode.Unimplemented, "Service is unimplemented.", "upgrade all managers")]
    [InlineData(StatusCode.Unimplemented, "unknown service skep.v1.Routers", "Docker Engines")]
    public async Task Keeps_serving_under_managers_that_have_no_routers(StatusCode code, string detail, string advice)
    {
        (await _leader.NextAsync(Ct)).Updates.Writer.Complete(new RpcException(new(code, detail)));

        await _log.UntilLoggedAsync(FailedEvent);

        Assert.Contains(advice, Assert.Single(_log.Of(FailedEvent)), StringComparison.Ordinal);
        Assert.Equal((1, HttpStatusCode.Found), (_certificates.Count, await GetAsync("/")));
    }

    private static RpcException? Denial() =>
        RouterPermission.Check(new() { Id = "w1", Role = NodeRole.Worker, Description = new() { Hostname = "edge" } }, new());

    private async Task StartRouterAsync(bool hasSavedTable)
    {
        var feed = new RouterFeed(_traffic.Process, _certificates);
        feed.Load();
        var routes = new EndpointEntry { Key = "routes", Routes = new() { ServiceId = "s", ServiceName = "shop", Routes = { Route } } };
        TrafficItem[] items = hasSavedTable ? [new() { Kind = TrafficItem.Types.Kind.Route, Key = routes.Key, Entry = routes }] : [];
        _traffic.Process.Change(table => table.Apply(new([.. items], new(), hasSavedTable, NeedsDns: false, NeedsRelay: false)));
        await (_traffic.StartError is null ? _traffic.Process.UntilAppliedAsync(Ct) : Task.CompletedTask);
        var calls = new RouterCalls(_traffic.Process, TimeProvider.System);
        _daemon.Dispose();
        _daemon = new();
        _running = new RouterSession(calls, feed, _sessions, static () => ["disk full"], TimeProvider.System, new(1), _log)
            .RunAsync(_daemon.Token);
    }

    private async Task<HttpStatusCode> GetAsync(string path)
    {
        await _traffic.Process.UntilAppliedAsync(Ct);
        return await SendAsync(path);
    }

    private async Task<HttpStatusCode> SendAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_traffic.Address}{path}");
        request.Headers.Host = "shop.test";
        using HttpResponseMessage response = await _http.SendAsync(request, Ct);
        return response.StatusCode;
    }

    private sealed class Call
    {
        public Channel<RouterUpdate> Updates { get; } = Channel.CreateUnbounded<RouterUpdate>();

        public Channel<RouterMessage> Messages { get; } = Channel.CreateUnbounded<RouterMessage>();

        public void Send(RouterUpdate update) => Updates.Writer.TryWrite(update);

        /// <summary>The next message that is not a report.</summary>
        public async Task<RouterMessage> ReceiveAsync(CancellationToken ct) =>
            await Messages.Reader.ReadAllAsync(ct).FirstAsync(static message => message.Report is null, ct);
    }

    private sealed class Leader : Routers.RoutersBase
    {
        private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();

        public ValueTask<Call> NextAsync(CancellationToken ct) => _calls.Reader.ReadAsync(ct);

        public override async Task Watch(
            IAsyncStreamReader<RouterMessage> requestStream, IServerStreamWriter<RouterUpdate> responseStream, ServerCallContext context)
        {
            var call = new Call();
            _calls.Writer.TryWrite(call);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
            Task reading = ReadAsync(requestStream, call, ending.Token);
            try
            {
                await foreach (RouterUpdate update in call.Updates.Reader.ReadAllAsync(context.CancellationToken))
                {
                    await responseStream.WriteAsync(update, context.CancellationToken);
                }
            }
            finally
            {
                // Kestrel reuses the stream, so a reader that outlived this call would take the next call's messages.
                await ending.CancelAsync();
                await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        private static async Task ReadAsync(IAsyncStreamReader<RouterMessage> requestStream, Call call, CancellationToken ct)
        {
            await foreach (RouterMessage message in requestStream.ReadAllAsync(ct))
            {
                call.Messages.Writer.TryWrite(message);
            }
        }
    }
}
