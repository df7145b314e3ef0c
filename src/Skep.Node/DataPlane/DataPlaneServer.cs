using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.DataPlane.Control;
using Skep.Node.Listeners;

namespace Skep.Node.DataPlane;

/// <summary>The data plane's control socket, accessible only to its owner.</summary>
internal sealed class DataPlaneServer : IAsyncDisposable
{
    // A table of ten thousand services and a hundred thousand denied addresses has some megabytes.
    private const int MaxReceiveMessageBytes = 16 * 1024 * 1024;
    private const int MaxConnections = 100;

    private readonly WebApplication _app;

    private DataPlaneServer(WebApplication app) => _app = app;

    /// <exception cref="NodeStartException">The socket's path is unsafe or in use.</exception>
    public static async Task<DataPlaneServer> StartAsync(string socket, DataPlaneService service, ILoggerFactory logs)
    {
        ControlSocketFile.Prepare(socket, "--socket");
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(static grpc => grpc.MaxReceiveMessageSize = MaxReceiveMessageBytes);
        builder.Services.AddSingleton(service);
        builder.WebHost.UseSockets(static sockets => sockets.CreateBoundListenSocket = ControlSocketFile.BindOwnerOnly);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.ListenUnixSocket(socket, static listen => listen.Protocols = HttpProtocols.Http2);
        });
        WebApplication app = builder.Build();
        app.MapGrpcService<DataPlaneService>();
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or AddressInUseException)
        {
            await app.DisposeAsync();
            throw new NodeStartException($"cannot listen on --socket {socket}: {e.Message}", e);
        }
        return new DataPlaneServer(app);
    }

    /// <summary>Stops listening, with a short grace period for calls in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await _app.StopAsync(timeout.Token);
        await _app.DisposeAsync();
    }
}
