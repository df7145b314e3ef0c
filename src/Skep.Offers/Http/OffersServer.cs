using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Skep.Offers.Http;

/// <summary>The web server for frameworks and operators. It shares no listener and no limit with the ports that nodes use.</summary>
internal sealed class OffersServer : IAsyncDisposable
{
    // A framework has one connection for its events, and some for its calls.
    private const int MaxConnections = 16_384;
    private const int ReadAheadBytes = 64 * 1024;

    private static readonly TimeSpan OpeningTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly WebApplication _app;

    public OffersServer(OffersOptions options, MasterSite site, ILoggerFactory logs)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs).AddLogging();
        builder.WebHost.UseSockets(static sockets => sockets.MaxReadBufferSize = ReadAheadBytes);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MaxRequestBodySize = Bodies.LargestRequestBytes;
            kestrel.Limits.RequestHeadersTimeout = OpeningTimeout;
            kestrel.Listen(options.Listen!, listen => Listen(listen, options.Tls));
        });
        _app = builder.Build();
        _app.Run(site.HandleAsync);
    }

    public Task StartAsync() => _app.StartAsync();

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(timeout.Token);
        await _app.DisposeAsync();
    }

    private static void Listen(ListenOptions listen, Func<IPAddress, SslServerAuthenticationOptions>? tls)
    {
        listen.Protocols = HttpProtocols.Http1;
        if (tls is not null)
        {
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = OpeningTimeout,
                OnConnection = hello => new(tls(Logins.Plain(((IPEndPoint)hello.Connection.LocalEndPoint!).Address))),
            });
        }
    }
}
