using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Skep.Router.Tests.Support;

/// <summary>A router on the loopback with a fake clock, and the tasks behind it.</summary>
internal sealed class RouterFixture : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Func<CancellationToken, Task<Stream>>> _connectors = [];
    private readonly List<TestTask> _tasks = [];

    private RouterFixture(RouterLimits limits, bool trustsClients, string? accessLog) => Router = new HttpRouter(
        new RouterOptions
        {
            Http = new IPEndPoint(IPAddress.Loopback, 0),
            Https = new IPEndPoint(IPAddress.Loopback, 0),
            TrustedProxies = [IPNetwork.Parse(trustsClients ? "127.0.0.0/8" : "192.0.2.0/24")],
            Connect = (task, _, ct) => new(_connectors[task.TaskId](ct)),
            AcceptsProxyProtocol = trustsClients,
            HealthPath = "/router-health",
            AccessLog = accessLog,
            Time = Clock,
            Meter = Observed.Meter,
            Limits = limits with { StopTimeout = TimeSpan.Zero },
        },
        Observed.Log);

    public TestClock Clock { get; } = new();

    public Observations Observed { get; } = new();

    public HttpRouter Router { get; }

    /// <summary>Starts a router with one route, for the service "web", which has no task yet.</summary>
    public static async Task<RouterFixture> StartAsync(RouterLimits? limits = null, bool trustsClients = false, string? accessLog = null)
    {
        limits ??= new() { HeaderTimeout = TestTimeout, HandshakeTimeout = TestTimeout };
        var fixture = new RouterFixture(limits, trustsClients, accessLog);
        await fixture.Router.StartAsync(CancellationToken.None);
        fixture.SetRoutes(RouteOf());
        return fixture;
    }

    public static async Task<RouterFixture> WithTaskAsync(params HttpRoute[] routes)
    {
        RouterFixture fixture = await StartAsync();
        await fixture.AddTaskAsync();
        fixture.SetRoutes(routes.Length == 0 ? [RouteOf()] : routes);
        return fixture;
    }

    public static Task<Stream> Refuse(CancellationToken ct) => throw new SocketException((int)SocketError.ConnectionRefused);

    public void SetRoutes(params HttpRoute[] routes) =>
        Router.Apply([new() { Key = "routes", Routes = new() { ServiceId = "s1", ServiceName = "web", Routes = { routes } } }], []);

    public async Task<TestTask> AddTaskAsync(
        string id = "a", RequestDelegate? handler = null, HttpProtocols protocols = HttpProtocols.Http1)
    {
        var task = new TestTask(id, handler, protocols);
        _tasks.Add(task);
        await task.StartAsync();
        AddTask(id, task.Address);
        return task;
    }

    /// <summary>Adds the only task of the service "auth".</summary>
    public async Task<TestTask> AddAuthServerAsync(RequestDelegate handler)
    {
        TestTask task = await AddTaskAsync("auth", handler);
        Router.Apply([new() { Key = "auth", RouteTask = new() { TaskId = "auth", ServiceId = "auth", Serving = true } }], []);
        return task;
    }

    public void AddTask(string id, EndPoint address) => AddTask(id, async ct => await RawClient.OpenAsync((IPEndPoint)address, ct));

    /// <summary>Adds a task, or changes how a known one is reached.</summary>
    public void AddTask(string id, Func<CancellationToken, Task<Stream>> connect)
    {
        _connectors[id] = connect;
        SetServing(id, true);
    }

    public void SetConnector(string id, Func<CancellationToken, Task<Stream>> connect) => _connectors[id] = connect;

    public void SetServing(string id, bool isServing) => Router.Apply(
        [new() { Key = id, RouteTask = new() { TaskId = id, ServiceId = "s1", Name = $"web.{id}", Serving = isServing } }], []);

    public Task<RawResponse> GetAsync(string target = "/", string host = Site, params string[] headers) =>
        SendAsync($"GET {target} HTTP/1.1\r\nHost: {host}\r\n{string.Concat(headers.Select(static header => header + "\r\n"))}\r\n");

    public Task<RawResponse> PostAsync(string body, string target = "/") =>
        SendAsync($"POST {target} HTTP/1.1\r\nHost: {Site}\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    public async Task<RawResponse> SendAsync(string request)
    {
        using RawClient client = await ConnectAsync();
        await client.WriteAsync(request);
        return await client.ReadAsync();
    }

    public Task<RawClient> ConnectAsync() => RawClient.ConnectAsync(Router.HttpAddress!);

    public async Task<SslStream> HandshakeAsync(string host, Action<string[]>? sentChain = null)
    {
        var tls = new SslStream(await RawClient.OpenAsync(Router.HttpsAddress!));
        await tls.AuthenticateAsClientAsync(TlsOptions(host, sentChain));
        return tls;
    }

    public async Task<SslStream> HandshakeForHttp2Async()
    {
        var tls = new SslStream(await RawClient.OpenAsync(Router.HttpsAddress!));
        SslClientAuthenticationOptions options = TlsOptions(Site, null);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        await tls.AuthenticateAsClientAsync(options);
        return tls;
    }

    /// <summary>Connects to the router, whatever the host of a URL.</summary>
    public SocketsHttpHandler CreateHandler() => new()
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        SslOptions = TlsOptions(null, null),
        ConnectCallback = async (context, ct) =>
            await RawClient.OpenAsync(context.DnsEndPoint.Port == 443 ? Router.HttpsAddress! : Router.HttpAddress!, ct),
    };

    public HttpClient CreateClient(int version = 2, string scheme = "https") => new(CreateHandler())
    {
        BaseAddress = new Uri($"{scheme}://{Site}"),
        DefaultRequestVersion = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    public async ValueTask DisposeAsync()
    {
        await Router.DisposeAsync();
        await Task.WhenAll(_tasks.Select(static task => task.DisposeAsync().AsTask()));
        Observed.Dispose();
        Assert.DoesNotContain(Observed.Lines, static line => line.StartsWith("Error", StringComparison.Ordinal));
    }

#pragma warning disable CA5359 // The tests inspect the certificates themselves.
    private static SslClientAuthenticationOptions TlsOptions(string? host, Action<string[]>? sentChain) => new()
    {
        TargetHost = host,
        AllowTlsResume = false,
        CertificateChainPolicy = new()
        {
            DisableCertificateDownloads = true,
            RevocationMode = System.Security.Cryptography.X509Certificates.X509RevocationMode.NoCheck,
        },
        RemoteCertificateValidationCallback = (_, _, chain, _) =>
        {
            sentChain?.Invoke([.. chain!.ChainElements.Select(static element => element.Certificate.Subject)]);
            return true;
        },
    };
#pragma warning restore CA5359
}
