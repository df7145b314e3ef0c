using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Identity.Tls;
using Skep.Node.Forwarding;
using Skep.Node.Listeners;
using Skep.Node.Packages;
using Skep.Node.Services;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Node.Managers;

/// <summary>A manager's two listeners for one set of services: the control socket for local users, and the remote API for nodes.</summary>
internal sealed class ManagerServer : IAsyncDisposable
{
    // SwarmKit's limit for the size of a request.
    private const int MaxReceiveMessageBytes = 4 * 1024 * 1024;
    private const int MaxConnections = 20_000;
    private const int MaxStreamsPerConnection = 1_000;

    private readonly WebApplication _app;

    private readonly LeaderForwarder _forwarder;

    private ManagerServer(WebApplication app, LeaderForwarder forwarder) => (_app, _forwarder) = (app, forwarder);

    /// <summary>Listens and serves.</summary>
    /// <exception cref="NodeStartException">An address cannot be bound.</exception>
    public static async Task<ManagerServer> StartAsync(
        NodeOptions options, IPEndPoint remote, ServerTls tls, ConsensusConnection consensus, RelayConnection relays,
        PackageDownloads downloads,
        Func<IHttpForwarder, LeaderForwarder> forwarding,
        Action<GrpcServices> addServices,
        ILoggerFactory logs,
        TimeProvider time)
    {
        ControlSocketFile.Prepare(options.ControlSocket);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MaxReceiveMessageBytes;
            grpc.MaxSendMessageSize = null;
            grpc.EnableDetailedErrors = false;
        });
        builder.Services.AddHttpForwarder();
        var services = new GrpcServices(builder.Services);
        addServices(services);
        builder.Services.AddSingleton(services).AddSingleton<IServiceMethodProvider<GrpcServices>>(services);

        // Inline scheduling saves thread wake-ups, which dominate an idle manager's CPU use. It is safe because our handlers never block.
        builder.WebHost.UseSockets(static sockets =>
        {
            sockets.UnsafePreferInlineScheduling = true;
            sockets.CreateBoundListenSocket = ControlSocketFile.BindOwnerOnly;
        });
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            Limit(kestrel);
            kestrel.ListenUnixSocket(options.ControlSocket, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.Use(ControlSocketConnection.Middleware(tls.ForControlSocket, time));
            });
            kestrel.Listen(remote, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls.ForRemoteApi()) });
                listen.Use(next => connection => ServeWhileTrustedAsync(connection, tls, next));
                listen.Use(consensus.Middleware());
                listen.Use(relays.Middleware());
                listen.UseAssumedHttp2();
            });
        });
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>, ConnectionBuffers>();
        WebApplication app = builder.Build();
        LeaderForwarder forwarder = forwarding(app.Services.GetRequiredService<IHttpForwarder>());
        app.Use(next => http => downloads.InvokeAsync(http, next));
        app.Use(next => http => forwarder.InvokeAsync(http, next));
        app.MapGrpcService<GrpcServices>();
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or AddressInUseException)
        {
            await app.DisposeAsync();
            throw new NodeStartException(
                $"cannot listen on --listen-remote-api {options.RemoteApi} and --listen-control-api {options.ControlSocket}: {e.Message}",
                e);
        }
        ControlSocketFile.Restrict(options.ControlSocket, options.ControlGroup);
        return new ManagerServer(app, forwarder);
    }

    /// <summary>Stops listening, with a short grace period for calls in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await _app.StopAsync(timeout.Token);
        await _app.DisposeAsync();
        _forwarder.Dispose();
    }

    private static async Task ServeWhileTrustedAsync(ConnectionContext connection, ServerTls tls, ConnectionDelegate next)
    {
        using IDisposable? watch = connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate
            ? tls.WatchPeer(certificate, () => connection.Abort(new("the root CA that has issued its certificate was replaced")))
            : null;
        await next(connection);
    }

    private static void Limit(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;

        // Ignore the client's scheme: the control socket serves both, and handles TLS outside Kestrel.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.MaxConcurrentConnections = MaxConnections;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.KeepAliveTimeout = TimeSpan.FromMinutes(2);

        // With no dynamic table the control socket's rewriter can walk a header block without decoding it.
        kestrel.Limits.Http2.HeaderTableSize = 0;
        kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(30);
        kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
    }
}
