using System.Diagnostics.Metrics;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Router.Forwarding;
using Skep.Router.Monitoring;
using Skep.Router.Tls;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Router.Serving;

/// <summary>Kestrel, with the router's two listeners and its limits.</summary>
internal sealed class Listeners : IConnectionListenerFactory, IAsyncDisposable
{
    private const int ReadAheadBytes = 128 * 1024;

    private static readonly TimeSpan DrainCheckPeriod = TimeSpan.FromMilliseconds(100);

    private readonly RouterOptions _options;
    private readonly CertificateTable _certificates;
    private readonly RouterMetrics _metrics;
    private readonly ConnectionLimit _connections;
    private readonly KestrelDiagnostics _diagnostics;
    private readonly WebApplication _app;
    private readonly List<SharedListener> _bound = [];
    private volatile bool _isDraining;
    private IServer? _server;
    private ListenOptions? _http;
    private ListenOptions? _https;

    public Listeners(RouterOptions options, CertificateTable certificates, RouterMetrics metrics, RouterLog log)
    {
        (_options, _certificates, _metrics) = (options, certificates, metrics);
        _connections = new ConnectionLimit(options, metrics);
        _diagnostics = new KestrelDiagnostics(metrics, log);

        // The application only builds Kestrel and the forwarder; it is never started.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = "/" });
        builder.Services.AddSingleton<ILoggerFactory>(_diagnostics).AddSingleton<IMeterFactory>(_diagnostics).AddHttpForwarder();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        builder.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(this);
        _app = builder.Build();
        Forwarder = _app.Services.GetRequiredService<IHttpForwarder>();
    }

    public IHttpForwarder Forwarder { get; }

    public IPEndPoint? HttpAddress => _http?.IPEndPoint;

    public IPEndPoint? HttpsAddress => _https?.IPEndPoint;

    /// <summary>Whether each connection must end with its next response.</summary>
    public bool IsDraining => _isDraining;

    public async Task StartAsync(IHttpApplication<Relay> application, CancellationToken ct)
    {
        // Without any listener, Kestrel would open its default port.
        if (_options.Http is not null || _options.Https is not null)
        {
            _server = _app.Services.GetRequiredService<IServer>();
            await _server.StartAsync(application, ct);
        }
    }

    /// <summary>Stops accepting, and waits for the open connections.</summary>
    public async Task DrainAsync(CancellationToken ct)
    {
        _isDraining = true;
        await Task.WhenAll(_bound.Select(listener => listener.UnbindAsync(ct).AsTask()));

        // Kestrel closes idle connections at once, which loses a request that is on its way. Busy clients leave by themselves first.
        long began = _options.Time.GetTimestamp();
        do
        {
            await Task.Delay(DrainCheckPeriod, _options.Time, ct);
        }
        while (_connections.Count > 0 && _options.Time.GetElapsedTime(began) < _options.Limits.HeaderTimeout);
        await (_server?.StopAsync(ct) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(_options.Limits.StopTimeout);
        await (_server?.StopAsync(timeout.Token) ?? Task.CompletedTask);
        await _app.DisposeAsync();
        _diagnostics.Dispose();
    }

    ValueTask<IConnectionListener> IConnectionListenerFactory.BindAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        // Inline scheduling saves two thread switches per request, and is safe because nothing here blocks.
        var settings = new SocketConnectionFactoryOptions { MaxReadBufferSize = ReadAheadBytes, UnsafePreferInlineScheduling = true };
        var listener = new SharedListener(_options.Listen((IPEndPoint)endpoint), new(settings, NullLogger.Instance));
        _bound.Add(listener);
        return new(listener);
    }

    private void UseProxyProtocol(ListenOptions listen)
    {
        if (_options.AcceptsProxyProtocol)
        {
            listen.Use(next => connection => ServeAsync(connection, next));
        }

        async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
        {
            if (await ProxyProtocol.TryReadAsync(connection, _options.Limits.HeaderTimeout))
            {
                await next(connection);
            }
            else
            {
                _metrics.Refused(Refusal.ProxyProtocol);
            }
        }
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        RouterLimits limits = _options.Limits;
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;

        // RFC 9112: the authority of an absolute target replaces the Host header.
        kestrel.AllowHostHeaderOverride = true;
        kestrel.RequestHeaderEncodingSelector = static _ => Encoding.Latin1;
        kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MaxRequestLineSize = RouterLimits.RequestLineBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = RouterLimits.HeaderBytes;
        kestrel.Limits.MaxRequestHeaderCount = RouterLimits.HeaderCount;
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = RouterLimits.HeaderBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = RouterLimits.Http2Streams;
        kestrel.Limits.RequestHeadersTimeout = limits.HeaderTimeout;
        kestrel.Limits.KeepAliveTimeout = limits.IdleTimeout;
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(RouterLimits.MinBodyBytesPerSecond, limits.SlowBodyGracePeriod);
        kestrel.Limits.MinResponseDataRate = new MinDataRate(RouterLimits.MinBodyBytesPerSecond, limits.SlowBodyGracePeriod);

        if (_options.Http is { } http)
        {
            kestrel.Listen(http, listen =>
            {
                _http = listen;
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                listen.Use(next => connection => _connections.RunAsync(connection, isTls: false, next));
                UseProxyProtocol(listen);
                listen.Use(next => connection => CleartextHttp2.DetectAsync(connection, limits.IdleTimeout, next));
            });
        }
        if (_options.Https is { } https)
        {
            kestrel.Listen(https, listen =>
            {
                _https = listen;
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                listen.Use(next => connection => _connections.RunAsync(connection, isTls: true, next));
                UseProxyProtocol(listen);
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    HandshakeTimeout = limits.HandshakeTimeout,
                    OnConnection = hello => new(_certificates.ForServerName(hello.ClientHelloInfo.ServerName ?? "")),
                });
            });
        }
    }
}
