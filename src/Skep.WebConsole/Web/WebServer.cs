using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.WebConsole.OpenId;

namespace Skep.WebConsole.Web;

/// <summary>The console's web server. It shares no listener and no limit with the ports that nodes use.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    private const int MaxConnections = 4_096;
    private const int ReadAheadBytes = 64 * 1024;

    private static readonly TimeSpan OpeningTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly AnonymousConnections _anonymous = new();
    private readonly OpenIdProvider? _provider;
    private readonly WebApplication _app;

    /// <param name="options">Where it listens; null to serve tunnels alone.</param>
    public WebServer(ConsoleManager manager, ConsoleOptions? options, TimeProvider time, ILoggerFactory logs)
    {
        ILogger logger = logs.CreateLogger<WebServer>();
        _provider = options?.OpenId is { } openId ? new OpenIdProvider(openId, time) : null;
        var site = new ConsoleSite(
            manager,
            new RequestGuard(options, manager.OtherConsoles),
            new ApiEndpoints(manager, manager.Gateway, _anonymous, time),
            _provider is null ? null : new OpenIdLogin(_provider, options!.Url, manager.Gateway, logger));

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs).AddLogging();
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => Listen(kestrel, options));
        builder.WebHost.UseSockets(static sockets => sockets.MaxReadBufferSize = ReadAheadBytes);
        builder.Services.AddSingleton<IConnectionListenerFactory>(Tunnels);
        _app = builder.Build();
        if (options is { TrustedProxies.Count: > 0 })
        {
            // The middleware would trust a tunnel, which has no address.
            _app.UseWhen(static http => !ApiEndpoints.IsTunnelled(http), app => app.UseForwardedHeaders(Forwarding(options)));
        }
        _app.UseWebSockets();
        CancellationToken stopping = _app.Lifetime.ApplicationStopping;
        _app.Run(http => site.RespondAsync(http, stopping));
    }

    public TunnelListener Tunnels { get; } = new();

    public Task StartAsync() => _app.StartAsync();

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(timeout.Token);
        await _app.DisposeAsync();
        _provider?.Dispose();
    }

    private static ForwardedHeadersOptions Forwarding(ConsoleOptions options)
    {
        var forwarding = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = null };
        forwarding.KnownProxies.Clear();
        forwarding.KnownIPNetworks.Clear();
        options.TrustedProxies.ToList().ForEach(forwarding.KnownIPNetworks.Add);
        return forwarding;
    }

    private static SslServerAuthenticationOptions ForBrowsers(Func<IPAddress, SslServerAuthenticationOptions> tls, IPAddress local)
    {
        SslServerAuthenticationOptions options = tls(local.IsIPv4MappedToIPv6 ? local.MapToIPv4() : local);

        // A browser would ask its user to choose one.
        options.ClientCertificateRequired = false;
        return options;
    }

    private void Listen(KestrelServerOptions kestrel, ConsoleOptions? options)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = MaxConnections;
        kestrel.Limits.MaxConcurrentUpgradedConnections = MaxConnections;
        kestrel.Limits.MaxRequestBodySize = ApiJson.LargestRequestBytes;
        kestrel.Limits.RequestHeadersTimeout = OpeningTimeout;

        // A tab needs one WebSocket and few requests, so HTTP/2 would only add ways to tie up a connection.
        kestrel.ConfigureEndpointDefaults(listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => _anonymous.RunAsync(connection, next));
        });
        kestrel.Listen(Tunnels.EndPoint);
        if (options?.Tls is { } tls)
        {
            kestrel.Listen(options.Listen, listen => listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = OpeningTimeout,
                OnConnection = hello => new(options.TlsForName(hello.ClientHelloInfo.ServerName)
                    ?? ForBrowsers(tls, ((IPEndPoint)hello.Connection.LocalEndPoint!).Address)),
            }));
        }
        else if (options is not null)
        {
            kestrel.Listen(options.Listen);
        }
    }
}
